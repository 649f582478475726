// Extracts the commands from an English sentence of advice, as an operator would copy them.

/** Program names. Those that also occur in prose match only if typical arguments follow. */
const programs = [
  "ETCDCTL_API=3|age-keygen|apt-get|awk|cat|chattr|chmod|chown|chronyc|cmctl|cp|crictl|ctr|curl|df|dmesg|etcdctl|etcdutl|findmnt|getent|grep|gzip",
  "htpasswd|iconv|journalctl|ln|ls|lsattr|mkdir|mv|npm|openssl|perennial|ps|restorecon|rmdir|rm|scp|sed|sha256sum|ss|ssh-add",
  "ssh-keygen|stat|swapoff|swapon|sysctl|systemctl|tar|timedatectl|xz|yum|zstd|e\\(\\)|for(?= \\w+ in /)|export(?= [A-Z])",
  "(?:date|find|free|head|install|kill|mount|ssh|tail)(?= [-/'|\\d])|sudo(?= perennial)|docker(?= (?:logs|load|stop|exec|ps))",
  "kubectl(?! (?:makes|with|and|reads|uses) )|kubeadm(?= (?:init|token|certs|kubeconfig|join|upgrade|-))",
].join("|");
const start = new RegExp(`(?<=^|[ (])(?:${programs})(?=$|[ ,;)])`, "g");

/** Matches the point at which a command ends and the sentence continues. */
const prose = new RegExp(
  "^(?:[,;:](?: |$)|\\)| \\(| (?:again|and|asks|before|begins|does|finishes|for|goes|how|in|is|it|lists|makes|names|on|or|over|prints|puts|" +
    "reads|removes|renews|restarts|restores|right|says|shows|signs|takes|tells|then|to|tries|undoes|where|with|writes)(?=$|[ ,;]))",
);
/** Matches a unit that is never split, such as a quoted string or a loop. */
const piece = /^(?:'[^']*'|"[^"]*"|\$\([^)]*\)|\\.|for .*?; done|e\(\) .*|.)/;

/** Returns the commands in a line, in order. A pipeline or a chain with && is one command. */
export function advisedIn(line: string): readonly string[] {
  const commands: string[] = [];
  let end = 0;
  for (const { index } of line.matchAll(start)) {
    if (index < end) continue;
    end = index;
    while (end < line.length && !prose.test(line.slice(end))) end += piece.exec(line.slice(end))![0].length;
    commands.push(line.slice(index, end));
  }
  // For most programs, a name without arguments is only a mention.
  return commands.filter((one) => one.includes(" ") || ["dmesg", "timedatectl"].includes(one));
}

/** Returns the name by which tests refer to a command: its program, plus the subcommand for Perennial (`perennial runs show`). */
export function headOf(command: string): string {
  return /^perennial(?: (?:runs|profile|lab))?(?: [a-z]+)?|^\S+/.exec(command)?.[0] ?? "";
}
