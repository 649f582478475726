// @ts-check
// The optional programs that tests and the demo use, and where each comes from. Tests declare them with `needs`
// (test/support/prerequisites.ts). Everything else they use is part of a minimal Linux system, or is Node.js, npm or git.
import { accessSync, constants, existsSync, readdirSync, statSync } from "node:fs";
import { delimiter, isAbsolute, join } from "node:path";
import { condaBinDirectory } from "./conda.mjs";
import { unpackedDirectory } from "./debian.mjs";

/**
 * @typedef {object} Program
 * @property {string} [debian] The Debian package, which `npm run test:integration` installs with CI=true.
 * @property {import("./conda.mjs").CondaPackage} [conda] The package that `npm run test:integration` fetches into the checkout.
 * @property {import("./debian.mjs").DebianPackage} [unpacked] A package of a newer Debian, which it unpacks into the checkout.
 * @property {true} [isPinned] The conda package is fetched even if the system has the program.
 * @property {() => string | null} [locate] Finds a program or file that is not looked up on the PATH.
 */

export const kubernetesVersion = "1.34.3";
const etcd = { name: "etcd", version: "3.4.16" };
const coredns = { name: "coredns", version: "1.8.4" };
const helm = { name: "kubernetes-helm", version: "4.2.0" };
const mysqlServer = { name: "mysql-server", version: "8.4.2" };
const python2 = { name: "python", version: "2.7.15" };
const sudoRs = { suite: "trixie", name: "sudo-rs" };
const kubernetesClient = { name: "kubernetes-client", version: kubernetesVersion };
const kubernetesServer = { name: "kubernetes-server", version: kubernetesVersion };

/** @satisfies {Record<string, Program>} */
export const programs = {
  age: { debian: "age" },
  "apt-get": { debian: "apt" },
  bash: { debian: "bash" },
  busybox: { debian: "busybox" },
  "c-headers": { debian: "libc6-dev", locate: () => existing("/usr/include/time.h") },
  cfssl: { debian: "golang-cfssl" },
  chattr: { debian: "e2fsprogs" },
  chromium: {
    debian: "chromium",
    locate: () => process.env["PERENNIAL_CHROMIUM"] ?? findProgram("chromium"),
  },
  // Never installed automatically: the package starts a daemon that sets the clock.
  chronyd: {},
  "cjk-fonts": {
    debian: "fonts-noto-cjk",
    locate: () => existing("/usr/share/fonts/opentype/noto/NotoSansCJK-Regular.ttc"),
  },
  "cni-plugins": { debian: "containernetworking-plugins", locate: () => existing("/usr/lib/cni/ptp") },
  conntrack: { debian: "conntrack" },
  containerd: { debian: "containerd" },
  coredns: { conda: coredns, locate: () => existing(join(condaBinDirectory(coredns), "coredns")) },
  ctr: { debian: "containerd" },
  curl: { debian: "curl" },
  dash: { debian: "dash" },
  "dbus-daemon": { debian: "dbus-daemon" },
  docker: { debian: "docker.io" },
  dockerd: { debian: "docker.io" },
  etcd: { debian: "etcd-server", conda: etcd },
  etcdctl: { debian: "etcd-client", conda: etcd },
  fish: { debian: "fish" },
  gcc: { debian: "gcc" },
  getfattr: { debian: "attr" },
  go: { debian: "golang-1.19-go", locate: () => findProgram("go") ?? existing("/usr/lib/go-1.19/bin/go") },
  haproxy: { debian: "haproxy" },
  helm: { conda: helm, locate: () => findProgram("helm") ?? existing(join(condaBinDirectory(helm), "helm")) },
  ip: { debian: "iproute2" },
  iptables: { debian: "iptables" },
  keepalived: { debian: "keepalived" },
  // The system's kubectl may be a wrapper, such as the Google Cloud SDK's, that waits for the server's version before every command.
  kubectl: { conda: kubernetesClient, isPinned: true },
  kubernetes: { conda: kubernetesServer, locate: findKubernetes },
  mariadbd: { debian: "mariadb-server" },
  micromamba: {},
  "mkfs.ext4": { debian: "e2fsprogs" },
  // Debian has only MariaDB, whose package also provides a `mysqld`.
  mysqld: { conda: mysqlServer, locate: () => existing(join(condaBinDirectory(mysqlServer), "mysqld")) },
  "nginx-stream": {
    debian: "libnginx-mod-stream",
    locate: () => existing("/usr/lib/nginx/modules/ngx_stream_module.so"),
  },
  openssl: { debian: "openssl" },
  perl: { debian: "perl-base" },
  postgres: { debian: "postgresql", locate: findPostgres },
  prometheus: { debian: "prometheus" },
  "prometheus-alertmanager": { debian: "prometheus-alertmanager" },
  promtool: { debian: "prometheus" },
  ps: { debian: "procps" },
  // The only interpreter of a minimal CentOS 7.
  python2: { conda: python2, locate: () => existing(join(condaBinDirectory(python2), "python2")) },
  python3: { debian: "python3" },
  runc: { debian: "runc" },
  shellcheck: { debian: "shellcheck" },
  socat: { debian: "socat" },
  ss: { debian: "iproute2" },
  ssh: { debian: "openssh-client" },
  sshd: { debian: "openssh-server" },
  sudo: { debian: "sudo" },
  "sudo-rs": {
    unpacked: sudoRs,
    locate: () => existing(join(unpackedDirectory(sudoRs), "usr/lib/cargo/bin/sudo")),
  },
  "systemd-analyze": { debian: "systemd" },
  tcsh: { debian: "tcsh" },
  // The directory with the programs under their usual names.
  uutils: { debian: "rust-coreutils", locate: () => existing("/usr/lib/cargo/bin/coreutils") },
  xz: { debian: "xz-utils" },
  zsh: { debian: "zsh" },
};

/** @typedef {keyof typeof programs} ProgramName */

export const programNames = /** @type {readonly ProgramName[]} */ (Object.keys(programs));

/**
 * Returns the path of a program of the table, or null if it is missing. For `kubernetes` it is the directory of the binaries.
 * @param {ProgramName} name
 * @returns {string | null}
 */
export function locateProgram(name) {
  /** @type {Program} */
  const { locate } = programs[name];
  return locate === undefined ? findProgram(name) : locate();
}

/**
 * Returns the path of an executable on the PATH or in an administrator's directory, or null.
 * @param {string} name
 * @returns {string | null}
 */
export function findProgram(name) {
  return (
    [...pathDirectories(), "/usr/local/sbin", "/usr/sbin", "/sbin"]
      .filter((directory) => isAbsolute(directory))
      .map((directory) => join(directory, name))
      .find(isExecutable) ?? null
  );
}

/** Adds the fetched programs to the PATH of this process: kubectl before the system's programs, and etcd after them. */
export function addFetchedProgramsToPath() {
  const current = pathDirectories();
  const toAdd = (/** @type {import("./conda.mjs").CondaPackage} */ condaPackage) =>
    [condaBinDirectory(condaPackage)].filter((path) => existsSync(path) && !current.includes(path));
  process.env["PATH"] = [...toAdd(kubernetesClient), ...current, ...toAdd(etcd)].join(delimiter);
}

function pathDirectories() {
  return (process.env["PATH"] ?? "").split(delimiter);
}

/** KUBEBUILDER_ASSETS selects other binaries than the pinned ones. */
function findKubernetes() {
  const directory = process.env["KUBEBUILDER_ASSETS"] || condaBinDirectory(kubernetesServer);
  return isExecutable(join(directory, "kube-apiserver")) ? directory : null;
}

/** Debian has one directory per version, and the client package creates it too. */
function findPostgres() {
  const base = "/usr/lib/postgresql";
  const versions = existsSync(base) ? readdirSync(base).toSorted((a, b) => Number(b) - Number(a)) : [];
  return versions.map((version) => join(base, version, "bin/postgres")).find(isExecutable) ?? null;
}

/** @param {string} path */
function existing(path) {
  return existsSync(path) ? path : null;
}

/** @param {string} path */
function isExecutable(path) {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
