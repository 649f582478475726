// Accepts kubeadm's and kubectl's syntax. `perennial certs check-expiration` means `check`, and `perennial certs renew all` means
// `renew --all`. The argument after `--dry-run` is its value only if it is `client`, `server` or `none`.

const commands: Readonly<Record<string, readonly string[]>> = {
  "check-expiration": ["check"],
  renew: ["renew"],
  "generate-csr": ["renew", "--csr-dir", "."],
};

/** The kubeadm flags that have an equivalent here. */
const options: Readonly<Record<string, (value: string) => readonly string[]>> = {
  "--rootfs": (value) => ["--root", value],
  "--cert-dir": (value) => ["--set", `pkiDir=${value}`],
};

/**
 * Translates kubeadm-style and kubectl-style arguments into the equivalent Perennial arguments.
 * Other arguments are returned unchanged.
 */
export function translateKubeadmArgs(typed: readonly string[]): readonly string[] {
  const words = withDryRun(typed);
  const [first, second = "", ...rest] = words;
  const own = first === "certs" ? commands[second] : undefined;
  if (own === undefined) return words;
  const translated: string[] = [];
  for (let at = 0; at < rest.length; at += 1) {
    const word = rest[at] ?? "";
    const [name = "", given] = word.split(/=(.*)/s);
    const translate = options[name];
    if (translate === undefined) translated.push(word);
    else translated.push(...translate(given ?? rest[(at += 1)] ?? ""));
  }
  return [...own, ...translated];
}

function withDryRun(words: readonly string[]): readonly string[] {
  const at = words.indexOf("--dry-run");
  if (at === -1) return words;
  const next = words[at + 1];
  const isWay = next !== undefined && ["client", "server", "none"].includes(next);
  return [
    ...words.slice(0, at),
    `--dry-run=${isWay ? next : "client"}`,
    ...words.slice(at + (isWay ? 2 : 1)),
  ];
}
