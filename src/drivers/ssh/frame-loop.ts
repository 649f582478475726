// Generates the shell loop that runs scripts on a host. It reads frames (a script and its input) from stdin, runs each in a
// subshell, and prints markers on stdout and stderr to delimit the output. The code is POSIX sh and works in dash, bash and
// busybox.

/** The programs that must be installed on a host, because Perennial's shell scripts use them. */
export const requiredHostTools = [
  "base64",
  "cat",
  "chmod",
  "chown",
  "dd",
  "ln",
  "ls",
  "mkdir",
  "mv",
  "readlink",
  "rm",
  "rmdir",
  "sha256sum",
  "stat",
  "sync",
] as const;

/** Directories appended to PATH, because `sudo` and non-interactive logins can omit them. */
const standardPathDirectories = "/usr/local/bin:/usr/bin:/bin:/usr/local/sbin:/usr/sbin:/sbin:/opt/bin";

/**
 * Returns the first shell code to run on a host. The code prints the marker `WORD-TAG`, reads one line from stdin, and runs that
 * line if it starts with `word`.
 *
 * The code has no single quotes, `!`, backslashes or newlines, so it can be single-quoted in sh, csh and fish. The marker is
 * assembled on the host, so an echo of the command is not mistaken for it. TMOUT is unset because hardened nodes export it, and it
 * would make bash's `read` time out.
 */
export function buildBootstrapCode(word: string, tag: string): string {
  return `unset TMOUT; w=${word}; echo $w-${tag}; read -r l; case $l in $w*) eval "\${l#$w}";; esac`;
}

/**
 * Returns the shell command that switches to root with sudo, as input for the code from {@link buildBootstrapCode}. If sudo needs
 * a password, it prints `word` followed by `-ask` on stderr.
 */
export function buildSudoLine(word: string): string {
  return `${word}exec sudo -S -p '${word}-ask' sh -c '${buildBootstrapCode(word, "root")}'\n`;
}

/**
 * Returns the shell command that starts the loop which reads and runs scripts on a host, as input for the code from
 * {@link buildBootstrapCode}.
 *
 * At startup, the loop prints `WORD-ready PID GROUP DD:TOOLS`. WORD is `word`, GROUP is the process group, DD is 1 if dd can read
 * an exact byte count from a pipe, and TOOLS lists the missing programs. The loop also prints a marker on stderr, to show where
 * the login's output ends. Its variable names start with `P` so that they do not overwrite exported variables, whose values every
 * program would inherit.
 */
export function buildLoopLine(word: string, tools: readonly string[] = requiredHostTools): string {
  return `${word}${loop(word, tools).join(" ")}\n`;
}

function loop(word: string, tools: readonly string[]): readonly string[] {
  const name = (letter: string): string => `P${word}${letter}`;
  const [n, s, i, e, c] = [name("n"), name("s"), name("i"), name("e"), name("c")];
  const [r, q, m, t, g, d] = [name("r"), name("q"), name("m"), name("t"), name("g"), name("d")];
  const drop = [n, s, i, e, c, r, q, m, t, g, d].join(" ");
  return [
    `unset IFS TMOUT CDPATH ENV BASH_ENV LANGUAGE GREP_OPTIONS ${drop};`,
    `set +e; umask 077; cd /; LC_ALL=C; export LC_ALL;`,
    `PATH="\${PATH:+$PATH:}${standardPathDirectories}"; export PATH;`,
    `${m}=;`,
    `for ${t} in ${tools.join(" ")}; do command -v "$${t}" >/dev/null 2>&1 || ${m}="$${m} $${t}"; done;`,
    // `printf %s` and any `echo` print base64 unchanged. Only builtins are used: the arguments of a program are visible to all
    // users.
    String.raw`case $(command -v printf) in printf) ${q}='printf %s\n';; *) ${q}=echo;`,
    `case $(command -v echo) in echo) ;; *) ${m}="$${m} printf";; esac;; esac;`,
    `${d}=$(echo abcdef | { dd bs=4 count=1 iflag=fullblock 2>/dev/null; cat; } 2>/dev/null);`,
    `case $${d} in abcdef) ${d}=1;; *) ${d}=0;; esac;`,
    `${g}=; [ -r /proc/$$/stat ] && read -r ${g} </proc/$$/stat;`,
    // proc_pid_stat(5): pid, (name), state, parent, process group. The name is a shell's, so it has no spaces.
    `set -- $${g}; ${g}=\${5:-0}; set --;`,
    `$${q} "${word}-ready" >&2; $${q} "${word}-ready $$ $${g} $${d}:$${m}";`,
    // A truncated frame lacks its newline or its final `end`.
    `while read -r ${n} ${s} ${i} ${e}; do`,
    `[ "$${e}" = end ] || break;`,
    `case $${s} in @*) ${takeBytes(s, c)};`,
    `case $${i} in -|+) ;; *) ${takeBytes(i, i)};; esac;`,
    `read -r ${e} || break; [ "$${e}" = end ] || break;;`,
    `*) ${c}=$($${q} "$${s}" | base64 -d);; esac;`,
    `case $${c} in *"#${word}") ;; *) break;; esac;`,
    `case $${i} in`,
    `-) ( ${i}=; eval "$${c}" ) </dev/null;;`,
    `+) eval "$${c}";;`,
    `*) { $${q} "$${i}"; } 2>/dev/null | base64 -d 2>/dev/null | ( ${i}=; eval "$${c}" );;`,
    `esac; ${r}=$?; ${s}=; ${i}=; ${c}=;`,
    `{ $${q} ""; $${q} "${word}-$${n}"; } >&2; $${q} ""; $${q} "${word}-$${n} $${r}";`,
    `done`,
  ];
}

/** Returns shell code that reads COUNT bytes into the variable `to`, where `from` holds `@COUNT`. A short read exits the loop. */
function takeBytes(from: string, to: string): string {
  return (
    `P_c=\${${from}#@}; ${to}=$(dd bs="$P_c" count=1 iflag=fullblock 2>/dev/null); ` +
    `[ "\${#${to}}" = "$P_c" ] || break`
  );
}

export interface Frame {
  readonly number: number;
  readonly script: string;
  /** With `session`, the script runs in the loop's own shell and inherits its input. */
  readonly input: Uint8Array | "session";
}

/**
 * Encodes a script and its input as one message (frame) for the shell loop on the host. With `byLength`, the frame consists of a
 * line with the lengths, the raw bytes and an end line, so the host needs only dd to read it. Otherwise the frame is one line
 * with the script and the input in base64.
 */
export function encodeFrame(word: string, { number, script, input }: Frame, byLength: boolean): string {
  const code = Buffer.from(`${script}\n#${word}`);
  const data = input === "session" ? "+" : input.length === 0 ? "-" : Buffer.from(input).toString("base64");
  if (!byLength) return `${number} ${code.toString("base64")} ${data} end\n`;
  const [dataLength, bytes] = data === "-" || data === "+" ? [data, ""] : [`@${data.length}`, data];
  return `${number} @${code.length} ${dataLength} end\n${code.toString()}${bytes}end\n`;
}
