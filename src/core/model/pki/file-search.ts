// Defines which files the search for certificates finds (ADR 0047). Keep in sync with docs/reference/discovery.md.

/** Why a file or a directory was not searched completely. */
export const searchGapCauses = ["unreadable", "network", "entries", "depth", "files", "keystore"] as const;

export interface SearchGap {
  readonly path: string;
  readonly cause: (typeof searchGapCauses)[number];
}

export interface SearchResult {
  /** The files that may hold a certificate, a key or a kubeconfig. */
  readonly paths: readonly string[];
  readonly gaps: readonly SearchGap[];
}

/** Searches directories of a node breadth-first. Ignores a missing directory, and follows no symlink to a subdirectory. */
export type SearchDirectories = (directories: readonly string[]) => Promise<SearchResult>;

export const searchLimits = {
  depth: 8,
  entriesPerDirectory: 2000,
  entriesPerTree: 10_000,
  inspectedBytes: 1024 * 1024,
  /** The number of found files that are read for one list of directories. */
  files: 1000,
} as const;

/** Directories with programs, data, caches, backups, generated bundles, or many files of the operating system. */
const skippedNames = [
  "bin sbin lib lib64 include node_modules site-packages vendor src docs testdata log logs cache http-cache",
  "member manifests static-pod-resources tmp old bak backup backups extracted",
  "alternatives apparmor.d fonts selinux systemd X11",
  // Security monitors report any program that reads these.
  "pam.d ssh sudoers.d",
].flatMap((names) => names.split(" "));

/** Shell patterns for a whole path. The only special character is `*`, which also matches `/`. */
export const searchPatterns = {
  /** Every subdirectory of these belongs to one program, and is entered. */
  parents: ["/opt", "/srv"],
  entered: "*/etc */etc/* */conf* */cfg* *ssl* *tls* *pki* *cert* *kube* *k8s* *etcd*".split(" "),
  skipped: skippedNames.map((name) => `*/${name}`),
  /** Files and symlinks that are found by their name. */
  named: "*.crt *.cer *.cert *.der *.pem *.key *.p12 *.pfx *.jks *kubeconfig */.kube/config".split(" "),
  /** The links to the public CAs. */
  skippedLinks: ["/etc/ssl/certs/*", "/etc/pki/tls/cert*", "/etc/ssl/cert.pem", "/etc/ssl/ca-bundle.pem"],
  /** Regular files that are found if they contain one of `searchMarkers`. */
  inspected: [
    "*.conf *config *.cfg *.json *.yaml *.yml",
    "*/etc/*/* */conf/* */.kube/* */kubernetes/* */etcd/* */ssl/* *tls/* */certs/*",
  ].flatMap((patterns) => patterns.split(" ")),
} as const;

export const searchMarkers: readonly string[] = [
  "client-certificate",
  "certificate-authority-data",
  "-----BEGIN CERTIFICATE-----",
];

/**
 * An extended regular expression for the lines of /proc/self/mounts with a network file system. The search stays out of these,
 * because a read can hang while the cluster that serves them is down.
 */
export const networkMountPattern =
  "^[^ ]+ /[^ ]+ (nfs4?|cifs|smb3|ceph|lustre|gpfs|afs|autofs|fuse[.][^ ]+) ";
