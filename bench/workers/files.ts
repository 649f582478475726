// Times start-up, `check` and `renew` against their baselines, and prints the rows as JSON. The argument is a FilesRequest.
import { cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runCommand } from "../support/commands.ts";
import { compare, type Comparison } from "../support/comparison.ts";
import { fixtureArchive, perennial } from "../support/paths.ts";
import { roundsFor, timeMs } from "../support/timing.ts";

export interface FilesRequest {
  readonly part: "files" | "check";
  /** An empty working directory. */
  readonly directory: string;
  readonly rounds: number;
  /** If set, this process must run in its own mount namespace. */
  readonly kubeadm: { readonly path: string; readonly version: string } | null;
  readonly mountPoints: readonly string[];
}

interface Command {
  readonly argv: readonly [string, ...string[]];
  readonly exitCodes?: readonly number[];
}

const { part, directory, rounds, kubeadm, mountPoints } = JSON.parse(process.argv[2] ?? "") as FilesRequest;
const original = join(directory, "kubeadm-valid/m1");
const renewed = join(directory, "renewed");
const state = join(directory, "state");
const checkOperation = "`check` of a control plane";
const renewOperation = "`renew --all`, ten RSA-2048 leaf certificates";
const generateTenKeys = `const{generateKeyPair}=require("node:crypto");for(let i=0;i<10;i++)generateKeyPair("rsa",{modulusLength:2048,publicKeyEncoding:{type:"spki",format:"der"},privateKeyEncoding:{type:"pkcs1",format:"pem"}},(e)=>{if(e)throw e})`;

/** Runs the commands in turn, `count` times after one warm-up round. Returns the milliseconds of each run, by command. */
function interleave(
  commands: readonly Command[],
  count: number,
  before = (): void => {},
): readonly number[][] {
  const times = commands.map((): number[] => []);
  for (let round = 0; round <= count; round += 1) {
    for (const [
      index,
      {
        argv: [program, ...args],
        ...options
      },
    ] of commands.entries()) {
      before();
      const ms = timeMs(() => runCommand(program, args, options));
      if (round > 0) times[index]?.push(ms);
    }
  }
  return times;
}

function checkCommand(...args: readonly string[]): Command {
  return { argv: [perennial, "check", "--at", "2026-12-01", ...args], exitCodes: [0, 3] };
}

function renewCommand(...args: readonly string[]): Command {
  return { argv: [perennial, "renew", "--all", "--yes", ...args] };
}

function remove(path: string): void {
  rmSync(path, { recursive: true, force: true });
}

function compareStartUp(): Comparison {
  return compare(
    { operation: "start-up (`perennial version`)", baseline: "`node -e 0`", target: { maxRatio: 1.4 } },
    interleave([{ argv: [perennial, "version"] }, { argv: ["node", "-e", "0"] }], rounds * 2),
  );
}

function compareCheckWithOpenssl(): Comparison {
  const certificates =
    "apiserver apiserver-etcd-client apiserver-kubelet-client front-proxy-client etcd/server etcd/peer etcd/healthcheck-client ca etcd/ca front-proxy-ca";
  const script = [
    'cd "$0/etc/kubernetes"',
    ...certificates.split(" ").map((name) => `openssl x509 -in pki/${name}.crt -noout -enddate -subject`),
    ...["admin", "controller-manager", "scheduler", "kubelet"].map(
      (name) =>
        `grep client-certificate-data ${name}.conf | sed 's/.*: //' | base64 -d | openssl x509 -noout -enddate -subject`,
    ),
  ].join("\n");
  // openssl exits with 1 for a kubelet.conf that has no embedded certificate.
  const openssl: Command = { argv: ["sh", "-c", script, original], exitCodes: [0, 1] };
  return compare(
    { operation: checkOperation, baseline: "openssl in a loop, dates only", target: null },
    interleave([checkCommand("--root", original), openssl], rounds),
  );
}

function compareRenewWithKeyGeneration(): Comparison {
  const commands: Command[] = [renewCommand("--root", renewed), { argv: ["node", "-e", generateTenKeys] }];
  return compare(
    { operation: renewOperation, baseline: "generating ten keys in one process", target: { maxRatio: 1.15 } },
    interleave(commands, rounds, () => remove(join(renewed, "var/lib/perennial"))),
  );
}

type Kubeadm = NonNullable<FilesRequest["kubeadm"]>;

function certsCommand({ path, version }: Kubeadm, ...args: readonly string[]): Command {
  const minor = Number(version.split(".")[1]);
  const api = minor < 22 ? "v1beta2" : minor < 31 ? "v1beta3" : "v1beta4";
  const config = join(directory, "kubeadm.yaml");
  writeFileSync(
    config,
    `apiVersion: kubeadm.k8s.io/${api}\nkind: ClusterConfiguration\nkubernetesVersion: v${version}\n`,
  );
  return { argv: [path, "certs", ...args, "--config", config] };
}

/** Returns one comparison for each round. */
function compareCheckWithKubeadm(program: Kubeadm): readonly Comparison[] {
  mountNode(original);
  const labels = { operation: checkOperation, baseline: "kubeadm", target: null };
  const commands = [checkCommand("--state-dir", state), certsCommand(program, "check-expiration")];
  return Array.from({ length: roundsFor("CHECK", 3) }, () => compare(labels, interleave(commands, rounds)));
}

function compareRenewWithKubeadm(program: Kubeadm): readonly Comparison[] {
  mountNode(renewed);
  const variants = [
    { operation: renewOperation, args: [], maxRatio: 0.9 },
    { operation: "`renew --all --keep-key`", args: ["--keep-key"], maxRatio: 0.25 },
    {
      operation: "`renew --all --key-algorithm ECDSA-P256`",
      args: ["--key-algorithm", "ECDSA-P256"],
      maxRatio: 0.25,
    },
  ];
  const commands = variants.map(({ args }) => renewCommand("--no-probe", "--state-dir", state, ...args));
  const times = interleave([...commands, certsCommand(program, "renew", "all")], rounds, () => remove(state));
  return variants.map(({ operation, maxRatio }, index) =>
    compare({ operation, baseline: "`kubeadm certs renew all`", target: { maxRatio } }, [
      times[index],
      times.at(-1),
    ]),
  );
}

/** Mounts a node's directories over those of this machine. The mounts disappear when this process exits. */
function mountNode(tree: string): void {
  for (const path of mountPoints) {
    mkdirSync(join(tree, path), { recursive: true, mode: 0o700 });
    runCommand("mount", ["--bind", join(tree, path), path]);
  }
}

runCommand("tar", ["xzf", fixtureArchive, "-C", directory]);
cpSync(original, renewed, { recursive: true, verbatimSymlinks: true });
const rows =
  part === "files" ? [compareStartUp(), compareCheckWithOpenssl(), compareRenewWithKeyGeneration()] : [];
const compareWithKubeadm = part === "files" ? compareRenewWithKubeadm : compareCheckWithKubeadm;
console.log(JSON.stringify([...rows, ...(kubeadm === null ? [] : compareWithKubeadm(kubeadm))]));
