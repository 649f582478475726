// The advice removes the cause of a problem, and is safe if one of its commands fails.
import { spawnSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { ownedProfiles } from "../../src/core/profile/builtin-owned.ts";
import { makeAuthority } from "../../src/lab/lab-issuer.ts";
import { procedureCommand } from "../../src/report/commands/owner-procedure.ts";
import { runCli } from "../support/cli.ts";
import { day, today } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import {
  kubeconfigOf,
  newAuthority,
  newLeaf,
  pairFiles,
  pemOf,
  problemsOf,
  type ShownAction,
} from "../support/installations.ts";
import { k3sWithExpiredCache, treeOf } from "../support/owned-node.ts";

async function nextOf(root: string) {
  const { out } = await runCli(["check", "--root", root, "-o", "json"]);
  return (JSON.parse(out) as { nextStep: { code: string; actions: readonly ShownAction[] } }).nextStep;
}

/** Runs a command with only the given fake programs, and returns the calls of systemctl. */
function listServiceCalls(command: string, fakes: Readonly<Record<string, string>> = {}): readonly string[] {
  const bin = freshFolder();
  for (const [name, body] of Object.entries({ systemctl: 'echo "$*"', ...fakes }))
    writeFileSync(join(bin, name), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
  return spawnSync("/bin/sh", ["-c", command], { cwd: bin, env: { PATH: bin }, encoding: "utf8" })
    .stdout.trim()
    .split("\n");
}

describe("a distribution's procedure", () => {
  const procedures = ownedProfiles().flatMap(({ profile }) => {
    const { owner, agents, exceptions = [], embeddedEtcd } = profile;
    return [owner, agents?.owner, embeddedEtcd, ...exceptions].flatMap((one) => one?.procedures ?? []);
  });

  it("starts the service that it has stopped, even if the next step fails", () => {
    const stopping = procedures.filter(({ run }) => run.some((one) => one.startsWith("systemctl stop ")));
    expect(stopping.length).toBeGreaterThan(0);
    for (const procedure of stopping)
      expect(listServiceCalls(procedureCommand(procedure, freshFolder()), { mkdir: ":" })).toEqual([
        expect.stringMatching(/^stop /),
        expect.stringMatching(/\bstart /),
      ]);
  });

  it("names only paths below --root", () => {
    for (const { run, earlier = [] } of procedures) {
      const command = procedureCommand({ run: [...run, ...earlier] }, "/mnt/a node");
      expect(command.replaceAll(/'\/mnt\/a node\/[^']+'|https:\S+|unix:\/\//g, "")).not.toContain("/");
    }
  });

  it("ends with steps that k3s without the certificate command can run", async () => {
    const root = await k3sWithExpiredCache();
    const { actions } = await nextOf(root);
    expect(actions.map(({ code }) => code)).toEqual(["owner-procedure", "owner-procedure-earlier"]);
    const command = actions.at(-1)!.command!;
    expect(command).toContain("delete secret k3s-serving");

    const fakes = { k3s: '[ "$1" = kubectl ]', rm: 'exec /bin/rm "$@"' };
    expect(listServiceCalls(command, fakes)).toEqual(["restart k3s"]);
    expect(existsSync(join(root, "var/lib/rancher/k3s/server/tls/dynamic-cert.json"))).toBe(false);
  });
});

type Pair = Awaited<ReturnType<typeof newAuthority>>;

function kubeletLeaf(ca: Pair, node: string, dates = {}): Promise<Pair> {
  return newLeaf(ca, {
    commonName: `system:node:${node}`,
    organizations: ["system:nodes"],
    usages: ["clientAuth"],
    ...dates,
  });
}

function kubeconfigWithFiles(ca: Pair, base: string): string {
  return kubeconfigOf(ca, "TOKEN").replace(
    "token: TOKEN",
    `client-certificate: ${base}.crt\n    client-key: ${base}.key`,
  );
}

/** Returns a worker's tree. With `ca.key` among the files, it can be renewed alone. */
function worker(ca: Pair, kubeconfig: string, files: Readonly<Record<string, string>> = {}): string {
  return treeOf({
    "etc/kubernetes/pki/ca.crt": pemOf(ca),
    "etc/kubernetes/kubelet.conf": kubeconfig,
    ...files,
  });
}

describe("a worker", () => {
  it("is advised to correct its clock if its certificates are not yet valid", async () => {
    const ca = await newAuthority();
    const root = worker(ca, kubeconfigOf(ca, await kubeletLeaf(ca, "m1", { notBefore: today + day })));

    const { code, actions } = await nextOf(root);

    expect(code).toBe("confirm-clock");
    expect([actions[0]?.command, actions.at(-1)?.command]).toEqual(["date -u", "timedatectl set-ntp true"]);
    for (const args of [["check"], ["plan", "kubelet.conf"]]) {
      const { out, err } = await runCli([...args, "--root", root]);
      expect(out + err).toContain("renew -f cluster.yaml");
      expect(out + err).not.toContain("--lost-key");
    }
  });

  it("is not advised to renew a CA that is not yet valid, because it lacks the key", async () => {
    const ca = await makeAuthority("kubernetes", "ECDSA-P256", {
      notBefore: today + day,
      notAfter: today + 3650 * day,
    });
    const root = worker(ca, kubeconfigOf(ca, await kubeletLeaf(ca, "m1", { notBefore: today + day })));

    const { out } = await runCli(["check", "-o", "json", "--root", root]);

    expect(out).toContain('"authority-not-yet-valid"');
    expect(out).not.toContain("renew-ca-if-clock-right");
  });

  it.each(["/var/run", "/run", "/tmp"])(
    "is advised a persistent --cert-dir if a reboot has emptied %s",
    async (directory) => {
      const ca = await newAuthority();
      const root = worker(ca, kubeconfigWithFiles(ca, `${directory}/kubernetes/kubelet-client`));

      const { actions } = await nextOf(root);

      expect(actions.map(({ code }) => code)).toEqual([
        "persist-cert-dir",
        "create-kubelet-kubeconfig",
        "install-kubelet-kubeconfig",
      ]);
      expect(actions.at(-1)?.command).toBe("systemctl restart kubelet");
      expect((await runCli(["--root", root])).out).not.toContain("another control-plane node");
    },
  );
});

it("warns before a renewal writes to a directory that is emptied at boot", async () => {
  const ca = await newAuthority();
  const root = worker(ca, kubeconfigWithFiles(ca, "/run/kubernetes/client"), {
    ...pairFiles("etc/kubernetes/pki/ca", ca),
    ...pairFiles("run/kubernetes/client", await kubeletLeaf(ca, "m1", { notAfter: today - day })),
  });
  const { out } = await runCli(["plan", "--root", root, "-o", "json"]);
  expect(out).toContain('"volatile-directory"');
});

describe("a kubelet client certificate for another node name", () => {
  const current = "var/lib/kubelet/pki/kubelet-client-current.pem";

  async function withLeftover({
    isOfEarlierCluster,
  }: {
    readonly isOfEarlierCluster: boolean;
  }): Promise<string> {
    const ca = await newAuthority();
    const leftover = await kubeletLeaf(isOfEarlierCluster ? await newAuthority("earlier") : ca, "127.0.0.1");
    return worker(ca, kubeconfigOf(ca, await kubeletLeaf(ca, "m1")), {
      ...pairFiles("etc/kubernetes/pki/ca", ca),
      [current]: Object.values(pairFiles("", leftover)).join(""),
    });
  }

  async function listNameActions(root: string): Promise<readonly string[] | undefined> {
    const finding = (await problemsOf(root)).find(({ code }) => code === "common-name-unexpected");
    return finding?.actions.map(({ code }) => code);
  }

  it("is renewed for this node if an earlier cluster left it behind", async () => {
    const root = await withLeftover({ isOfEarlierCluster: true });
    expect(await listNameActions(root)).toEqual(["correct-name"]);

    await runCli(["renew", "--root", root, "--yes"]);

    expect(new X509Certificate(readFileSync(join(root, current))).subject).toContain("CN=system:node:m1");
  });

  it("has to be confirmed by the operator if this cluster signed it", async () => {
    expect(await listNameActions(await withLeftover({ isOfEarlierCluster: false }))).toEqual([
      "confirm-node-name",
    ]);
  });
});
