// `-f`: check, diagnose and the bare command over the nodes of a cluster file, and `init`, which writes one.
import { execFileSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { evaluateSnapshot } from "../../src/app/queries/check/check.ts";
import { verifyTarget } from "../../src/app/queries/verify/verify.ts";
import { parseCluster } from "../../src/app/target/cluster-files.ts";
import { closeTarget } from "../../src/app/target/target.ts";
import { mergeFacts } from "../../src/core/checks/merge-facts.ts";
import { AppError } from "../../src/core/model/errors.ts";
import { noReason } from "../../src/core/model/reason.ts";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { diagnoseEn } from "../../src/report/catalog/diagnose/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import {
  anyText,
  catalogPattern,
  multilineRegex,
  reasonPattern,
  regex,
} from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { fixture, freshFolder, unpackFixtures } from "../support/fixtures.ts";
import { readCommands } from "../support/guides.ts";
import { setUp } from "../support/interrupted-runs.ts";
import { needs } from "../support/prerequisites.ts";
import { asDialled, clusterSession, fakeRemotePlace } from "../support/sessions.ts";
import { readStored } from "../support/snapshots.ts";
import { layTkestackOver } from "../support/tkestack.ts";
import { snapshotTree } from "../support/tree.ts";
import { now, type Check, clusterFile, controlPlaneNode, json } from "./cluster-support.ts";

describe("check -f", () => {
  it("shows the rows of every node with its name, and repeats -f in every command", async () => {
    const path = clusterFile(
      freshFolder(),
      "prod.yaml",
      ["m1", "m2", "m3"].map((name) => controlPlaneNode(name)),
    );
    const { code, out } = await runCli(["check", "-f", path], { now });
    expect(code).toBe(3);
    expect(out).toMatch(/^CERTIFICATE .* EXTERNALLY MANAGED {3}NODE$/m);
    for (const name of ["m1", "m2", "m3"])
      expect(out).toMatch(new RegExp(`^apiserver +Nov 01, 2025 .* ${name}$`, "m"));
    expect(out).toMatch(regex` apiserver, [^(]*${en.check.onNodes("", "m1, m2, m3")}`);
    expect(out).toContain(`perennial renew -f ${path}`);
    expect(out).toMatch(/on 3 nodes as of/);
  });

  it("prints the same kubeadm rows for each node as a check of that node alone", async () => {
    const path = clusterFile(freshFolder(), "prod.yaml", [controlPlaneNode("m1"), controlPlaneNode("m2")]);
    const both = await json("check", "-f", path);
    const singleNode = await json("check", "--root", join(unpackFixtures(), "kubeadm-ha-expired/m1"));
    expect(both.perennial).toMatchObject({ cluster: "prod", nodes: ["m1", "m2"], worst: "critical" });
    expect(both.certificates.filter((_, index) => index % 2 === 0)).toEqual(singleNode.certificates);
    expect(both.findings.filter(({ node }) => node === "m1").map(({ code }) => code)).toEqual(
      singleNode.findings.map(({ code }) => code),
    );
  });

  it("reports when no node can be read", async () => {
    const path = clusterFile(freshFolder(), "gone.yaml", ["- {name: a, root: nowhere}"]);
    const { findings, certificates, perennial } = await json("check", "-f", path);
    expect([findings.map(({ code }) => code), certificates, perennial.exitCode]).toEqual([
      ["node-unreachable"],
      [],
      3,
    ]);
  });

  it("groups many unreadable nodes, and shows how to get the reason for each", async () => {
    const lines = [1, 2, 3, 4].map((index) => `- {name: w${index}, root: nowhere${index}, roles: [worker]}`);
    const path = clusterFile(freshFolder(), "gone.yaml", lines);
    const { out } = await runCli(["check", "-f", path], { now });
    expect(out.match(/^WARNING .*$/gm)).toEqual([
      expect.stringMatching(
        regex`^WARNING ${catalogPattern(en.findingsMany["node-unreachable"] ?? "", [{ node: "w1", params: { error: { code: "usage" } } }, {}, {}, {}])}: w1, w2, w3, w4$`,
      ),
    ]);
    expect(out).toContain(`perennial check -o json -f ${path} | jq -r `);
    const { findings } = await json("check", "-f", path);
    expect(findings.map(({ node }) => node)).toEqual(["w1", "w2", "w3", "w4"]);
  });

  it("detects a tree that belongs to another node", async () => {
    const m2 = join(unpackFixtures(), "kubeadm-ha-expired/m2");
    const path = clusterFile(freshFolder(), "prod.yaml", [
      controlPlaneNode("m1"),
      controlPlaneNode("m3", m2),
    ]);
    const [first] = (await json("check", "-f", path)).findings;
    expect(first).toMatchObject({
      node: "m3",
      params: { error: { code: "node-is-another", params: { node: "m3", found: "m2" } } },
    });
  });

  it(
    "reports a node whose CA differs from the others', with a command that shows it on each node",
    needs("openssl"),
    async () => {
      const [m1, m2] = [fixture("kubeadm-ha-expired/m1"), fixture("kubeadm-ha-expired/m2")];
      const ca = "etc/kubernetes/pki/front-proxy-ca.crt";
      writeFileSync(join(m2, ca), readFileSync(join(fixture("kubeadm-ecdsa-expired/m1"), ca)));
      const path = clusterFile(freshFolder(), "prod.yaml", [
        controlPlaneNode("m1", m1),
        controlPlaneNode("m2", m2),
      ]);
      const { findings } = await json("check", "-f", path);
      const found = findings.find(({ code }) => code === "authority-differs-between-nodes");
      const command =
        regex`^${en.places["each-node"]}: ${en.actions["compare-ca-fingerprints"]}: (.*)$`.exec(
          found?.next[0] ?? "",
        )?.[1] ?? "";
      const shown = [m1, m2].map((root) =>
        execFileSync("sh", ["-c", command.replace("/etc/", `${root}/etc/`)], { encoding: "utf8" }),
      );
      expect(shown[0]).toMatch(/^sha256 Fingerprint=/i);
      expect(shown[0]).not.toBe(shown[1]);
    },
  );

  it("finds cluster files in a directory under the names that editors and Windows give them", async () => {
    const directory = freshFolder();
    const healthy = [controlPlaneNode("m1", join(unpackFixtures(), "kubeadm-valid/m1"))];
    for (const name of ["a.yml", "b.YAML", "c.yaml.txt"]) clusterFile(directory, name, healthy);
    writeFileSync(join(directory, "playbook.yml"), "- hosts: all\n");
    writeFileSync(join(directory, "._a.yaml"), Buffer.from("00051607000200004d6163", "hex"));
    const { out, err } = await runCli(["check", "-f", directory], { now });
    expect(err).toBe("");
    expect(out.match(/^CLUSTER FILE .*/gm)?.map((line) => line.split("/").at(-1))).toEqual([
      "a.yml",
      "b.YAML",
      "c.yaml.txt",
    ]);
  });

  it("warns if two clusters share a CA key, but not if the nodes of one cluster do", async () => {
    const directory = freshFolder();
    clusterFile(directory, "blue.yaml", [controlPlaneNode("m1"), controlPlaneNode("m2")]);
    expect((await runCli(["check", "-f", directory], { now })).out).not.toMatch(
      catalogPattern(en.findings["authority-shared"]),
    );
    clusterFile(directory, "green.yaml", [controlPlaneNode("m3")]);
    const { out } = await runCli(["check", "-f", directory], { now });
    expect(
      out.match(
        new RegExp(
          catalogPattern(en.findings["authority-shared"], { params: { clusters: ["blue", "green"] } }),
          "g",
        ),
      ),
    ).toHaveLength(6);
  });

  it("checks every file in a directory even if one is invalid, and exits with the worst code", async () => {
    const directory = freshFolder();
    clusterFile(directory, "a-well.yaml", [
      controlPlaneNode("m1", join(unpackFixtures(), "kubeadm-valid/m1")),
    ]);
    clusterFile(directory, "b-expired.yaml", [controlPlaneNode("m1"), controlPlaneNode("m2")]);
    writeFileSync(join(directory, "notes.txt"), "no cluster");
    const { out, code } = await runCli(["check", "-f", directory], { now });
    expect(code).toBe(3);
    expect(out.match(/^CLUSTER FILE .*$/gm)).toEqual([
      `CLUSTER FILE ${join(directory, "a-well.yaml")}`,
      `CLUSTER FILE ${join(directory, "b-expired.yaml")}`,
    ]);
    clusterFile(directory, "c-broken.yaml", ["- m1"]);
    const broken = await runCli(["check", "-f", directory, "-o", "json"], { now });
    const list: { readonly kind: string; readonly perennial: unknown; readonly clusters: readonly Check[] } =
      JSON.parse(broken.out);
    expect(broken.code).toBe(2);
    expect(list.kind).toBe("CertificateExpirationInfoList");
    expect(list.perennial).toMatchObject({ exitCode: 2 });
    expect(list.clusters.map((one) => one.error?.code ?? one.perennial.cluster)).toEqual([
      "a-well",
      "b-expired",
      "cluster-invalid",
    ]);
    expect(list.clusters[1]?.certificates).toEqual(
      (await json("check", "-f", join(directory, "b-expired.yaml"))).certificates,
    );
  });

  it.each([
    [],
    ["check"],
    ["verify"],
    ["diagnose"],
    ["plan"],
    ["renew", "--yes"],
    ["apply", "plan.json", "--yes"],
    ["resume"],
    ["rollback", "--yes"],
    ["runs", "list"],
    ["runs", "show"],
    ["runs", "report"],
    ["runs", "prune"],
  ])("refuses --root with every multi-node command, and shows where to set it: %s %s %s", async (...args) => {
    const directory = freshFolder();
    const path = clusterFile(directory, "prod.yaml", [controlPlaneNode("m1")]);
    const stateDir = args.length === 0 ? [] : ["--state-dir", join(directory, "state")];
    const commandLine = [...args, "-f", path, "--root", join(directory, "elsewhere"), ...stateDir];
    const { code, out, err } = await runCli(commandLine, { now });
    expect([code, out, err]).toEqual([2, "", expect.stringMatching(/^error: --root .*-f.* root: DIR/)]);
    expect(existsSync(join(directory, "state"))).toBe(false);
    const chinese = await runCli(commandLine, { now, lang: "zh" });
    expect([chinese.code, chinese.err]).toEqual([
      2,
      expect.stringMatching(/--root .*[\u4e00-\u9fff].* root: DIR/),
    ]);
  });

  it("takes a profile and a state directory as renew does, and refuses one state directory for several clusters", async () => {
    const directory = freshFolder();
    const path = clusterFile(directory, "prod.yaml", [controlPlaneNode("m1")]);
    const state = ["--state-dir", freshFolder()];
    const args = ["--profile", "kubeadm", ...state];
    const output = await runCli(["check", "-f", path, ...args], { now });
    expect([output.code, output.err]).toEqual([3, ""]);
    expect((await runCli(["verify", "-f", path, ...args], { now })).err).not.toMatch(
      catalogPattern(cliEn.usage.excludes),
    );
    const several = await runCli(["check", "-f", directory, ...state], { now });
    expect([several.code, several.err]).toEqual([
      2,
      expect.stringContaining(cliEn.usage.excludes("--state-dir", "--file DIR")),
    ]);
  });

  it("refuses a directory without clusters, and single-node commands", async () => {
    const path = clusterFile(freshFolder(), "prod.yaml", [controlPlaneNode("m1")]);
    const empty = await runCli(["check", "-f", freshFolder()], { now });
    expect([empty.code, empty.err]).toEqual([1, expect.stringMatching(reasonPattern("no-yaml-files"))]);
    for (const command of ["inspect", "collect"]) {
      const { code, err } = await runCli([command, "-f", path, ...(command === "inspect" ? ["x"] : [])], {
        now,
      });
      expect([code, err]).toEqual([2, expect.stringContaining(cliEn.usage.notOfCluster(command))]);
    }
  });
});

describe("a cluster file as users save it", () => {
  it("may have a Chinese file and directory name, which commands repeat as typed", async () => {
    const directory = join(freshFolder(), "生产");
    mkdirSync(directory);
    const path = clusterFile(directory, "集群.yaml", [controlPlaneNode("m1")]);
    writeFileSync(path, readFileSync(path, "utf8").replace(/^name: .*$/m, "name: 生产"));
    const { code, out } = await runCli(["check", "-f", path], { now });
    expect(code).toBe(3);
    expect(out).toContain(`Next: perennial renew -f ${path}`);
    const text = readFileSync(path, "utf8");
    for (const bytes of [Buffer.from(`\ufeff${text}`), Buffer.from(`\ufeff${text}`, "utf16le")]) {
      writeFileSync(path, bytes);
      expect((await runCli(["check", "-f", path], { now })).out).toBe(out);
    }
  });
});

describe("other commands with -f", () => {
  it("diagnose reports node by node, with the logs of local trees", async () => {
    const path = clusterFile(freshFolder(), "prod.yaml", [
      controlPlaneNode("m1"),
      "- {name: m2, ssh: {host: 127.0.0.1, port: 1}}",
    ]);
    const { code, out } = await runCli(["diagnose", "-f", path, "-o", "json"], { now });
    const data: {
      readonly kind: string;
      readonly nodes: readonly { readonly perennial: { readonly node: string } }[];
      readonly unreachable: readonly { readonly code: string; readonly node: string }[];
    } = JSON.parse(out);
    expect([code, data.kind]).toEqual([3, "ClusterDiagnoses"]);
    expect(data.nodes.map(({ perennial }) => perennial.node)).toEqual(["m1"]);
    expect(data.unreachable).toMatchObject([{ code: "node-unreachable", node: "m2" }]);
    const text = await runCli(["diagnose", "-f", path], { now });
    expect(text.out).toMatch(
      multilineRegex`^Node m1: [\s\S]*${diagnoseEn.certainties.confirmed} ${catalogPattern(diagnoseEn.causes["certificate-expired"])}[\s\S]*^CRITICAL m2: `,
    );
  });

  it("the bare command shows all nodes on one screen", async () => {
    const path = clusterFile(freshFolder(), "prod.yaml", [
      controlPlaneNode("m1"),
      controlPlaneNode("m2"),
      controlPlaneNode("m3"),
    ]);
    const { code, out } = await runCli(["-f", path], { now });
    expect(code).toBe(3);
    expect(out).toMatch(/\(m1, m2, m3\)$/m);
    // The same name on three nodes counts as three certificates.
    const [first = "", second = ""] = out.split("\n");
    const counted = /^(\d+) certificates are expired/.exec(first)?.[1];
    expect([Number(counted) > 30, /^ {2}(\d+) certificates expired/.exec(second)?.[1]]).toEqual([
      true,
      counted,
    ]);
    // Anything that is the same on all nodes is listed once.
    expect(out.replace(/\s+/g, " ")).toMatch(
      regex`: admin\.conf, [^(]*${en.check.onNodes("", "m1, m2, m3")}`,
    );
    expect(out).toContain(`Next: perennial renew -f ${path}`);
  });
});

describe("plan -f", () => {
  it("refers to the cluster file, not to --root, if a tree is missing", async () => {
    const lines = [controlPlaneNode("m1"), "- {name: m2, root: /nowhere/m2}"];
    const path = clusterFile(freshFolder(), "prod.yaml", lines);
    const { code, err } = await runCli(["plan", "-f", path], { now });
    expect(code).toBe(4);
    expect(err).toContain(
      `hint: ${en.actions["list-root"]}: ls -ld /nowhere/m2\nhint: ${en.actions["correct-reach"]}`,
    );
    expect(err).not.toContain("--root");
  });

  it("and renew -f skip such a node on request, even in a cluster's first run", async () => {
    const roots = ["m1", "m2"].map((name) => fixture(`kubeadm-ha-expired/${name}`));
    const lines = [
      ...roots.map((root, index) => controlPlaneNode(`m${index + 1}`, root)),
      "- {name: m3, ssh: 127.0.0.9:1}",
    ];
    const path = clusterFile(freshFolder(), "prod.yaml", lines);
    const state = ["--state-dir", join(freshFolder(), "state")];
    const args = ["renew", "--yes", "-f", path, "--skip-unreachable", ...state];
    const { code, out, err } = await runCli(args, { now: Date.now() });
    expect([code, err]).toEqual([0, ""]);
    expect(out).toContain(`\n${en.plan.head.together({ away: ["m3"] })}\n`);
    // The last line is the operator's next step.
    const next = `perennial renew -f ${path} ${state.join(" ")}`;
    expect(out).toMatch(regex`\n${catalogPattern(cliEn.skipped, "m3")}\n$`);
    expect(out.trimEnd().endsWith(next)).toBe(true);
    const { certificates } = await json("check", "-f", path);
    const renewed = certificates.filter(
      ({ name, residualTime }) => name === "apiserver" && Number(residualTime) > 0,
    );
    expect(renewed).toHaveLength(2);
  });
});

describe("nodes that are recognised as different distributions", () => {
  let path = "";
  const roots = [fixture("kubeadm-ha-expired/m1"), fixture("kubeadm-ha-expired/m2")] as const;
  beforeAll(() => {
    layTkestackOver(roots[1], { cluster: "global" });
    path = clusterFile(freshFolder(), "mixed.yaml", [
      controlPlaneNode("m1", roots[0]),
      controlPlaneNode("m2", roots[1]),
    ]);
  });

  it.each(["check", "plan", "renew"])(
    "are refused by %s, which lists each node's distribution",
    async (command) => {
      const { code, err } = await runCli([command, "-f", path], { now });
      expect([code, err.split("\n")]).toEqual([
        1,
        [
          `error: ${en.errors["profiles-differ"]({ cluster: "mixed", profiles: ["kubeadm (m1)", "tkestack (m2)"] })}`,
          `hint: ${en.actions["set-profile"]}`,
          `hint: ${en.actions["list-profiles"]}: perennial profile list`,
          "",
        ],
      ]);
    },
  );

  it("are refused by verify", async () => {
    const nodes = roots.map((root, index) => ({ name: `m${index + 1}`, root }));
    const { signal } = new AbortController();
    const request = { at: now, withinMs: 0, isReadOnly: true, signal };
    await expect(
      verifyTarget(asDialled(clusterSession(nodes, { name: "mixed" })), request),
    ).rejects.toMatchObject({
      code: "profiles-differ",
      params: { cluster: "mixed", profiles: ["kubeadm (m1)", "tkestack (m2)"] },
    });
  });

  it("are treated as one cluster once the file specifies the distribution", async () => {
    const mixedFile = join(freshFolder(), "mixed.yaml");
    writeFileSync(mixedFile, readFileSync(path, "utf8").replace("nodes:", "profile: kubeadm\nnodes:"));
    const { code, err } = await runCli(["plan", "-f", mixedFile], { now });
    expect([code, err]).toEqual([0, ""]);
  });
});

describe("remote nodes", () => {
  it("are read once each, and disconnected right afterwards", async () => {
    const closed: string[] = [];
    const roots = ["m1", "m2", "m3"].map((name) => ({
      name,
      root: join(unpackFixtures(), "kubeadm-ha-expired", name),
    }));
    const places = roots.map(({ name, root }) =>
      fakeRemotePlace(name, root, (place) => ({
        openStore: (as) => {
          if (name !== "m3") return place.openStore(as);
          throw new AppError("endpoint-unreachable", { endpoint: "m3", reason: "timeout", detail: noReason });
        },
        close: async () => void closed.push(name),
      })),
    );
    const session = { ...clusterSession(roots), places };
    const read = await readStored(session, now);
    const result = evaluateSnapshot(read, 0);
    expect(closed.toSorted()).toEqual(["m1", "m2", "m3"]);
    expect(read.facts?.inventory.nodes.map(({ node }) => node)).toEqual(["m1", "m2"]);
    expect(result.findings.filter(({ code }) => code === "node-unreachable")).toMatchObject([
      { node: "m3", params: { where: "ops@m3", error: { code: "endpoint-unreachable" } } },
    ]);
    await closeTarget(session);
  });

  it("leave no key bytes behind once their facts are built", async () => {
    const root = fixture("kubeadm-ha-expired/m1");
    const received: Uint8Array[] = [];
    const place = fakeRemotePlace("m1", root, (near) => ({
      openStore: (as) => {
        const store = near.openStore(as);
        return {
          ...store,
          read: async (address, options) => {
            const found = await store.read(address, options);
            if (found.state === "present") received.push(found.bytes);
            return found;
          },
        };
      },
    }));
    const session = { ...clusterSession([{ name: "m1", root }]), places: [place] };
    const { facts } = await readStored(session, now);
    expect(facts?.slots.get("m1/apiserver")?.key.state).toBe("present");
    expect(received.length).toBeGreaterThan(20);
    expect(received.every((bytes) => bytes.every((byte) => byte === 0))).toBe(true);
  });
});

it("recreates a node's missing kubeconfig with the server URL of that node's other kubeconfigs", async () => {
  const { file, roots, of } = setUp();
  rmSync(join(roots.m2, "etc/kubernetes/kubelet.conf"));
  const server = (name: string): string | undefined =>
    /server: (\S+)/.exec(readFileSync(join(roots.m2, "etc/kubernetes", name), "utf8"))?.[1];
  const args = ["renew", "m2/kubelet.conf", "-f", file, "--state-dir", of("first"), "--yes"];
  expect(await runCli(args)).toMatchObject({ code: 0, err: "" });
  expect(server("kubelet.conf")).toBe(server("admin.conf"));
});

describe("facts of several nodes", () => {
  it("are merged only when they belong together", async () => {
    const read = async (name: string, at = now) => {
      const session = clusterSession([{ name, root: join(unpackFixtures(), "kubeadm-ha-expired", name) }]);
      const { facts } = await readStored(session, at);
      if (facts === null) throw new TypeError("nothing was read");
      return facts;
    };
    const [m1, m2, later] = [await read("m1"), await read("m2"), await read("m2", now + 1)];
    const merged = mergeFacts("prod", [m2, m1]);
    expect(merged.inventory.cluster).toBe("prod");
    expect(merged.inventory.nodes.map(({ node }) => node)).toEqual(["m2", "m1"]);
    expect(merged.slots.size).toBe(m1.slots.size + m2.slots.size);
    expect(merged.authorities.get("m1/ca")).toBe(m1.authorities.get("m1/ca"));
    expect(() => mergeFacts("prod", [m1, later])).toThrow(TypeError);
    expect(() => mergeFacts("prod", [m1, m1])).toThrow(TypeError);
    expect(() => mergeFacts("prod", [])).toThrow(TypeError);
  });
});

describe("init", () => {
  it("writes a valid cluster file from m1's files, with the source of each value", async () => {
    const [root, directory] = [fixture("kubeadm-ha-expired/m1"), freshFolder()];
    const before = snapshotTree(root);
    const out = join(directory, "cluster.yaml");
    const done = await runCli(["init", "--root", root, "--out", out], { now });
    expect([done.code, done.err]).toEqual([0, ""]);
    expect(done.out).toBe(
      `${cliEn.init.written(out, "m1")}\n` +
        `${cliEn.init.alone(`rm ${out} && perennial init --out ${out} --node NAME=ADDRESS --worker NAME=ADDRESS --root ${root}`)}\n` +
        `${cliEn.init.next(`perennial renew -f ${out}`, false)}\n`,
    );
    const text = readFileSync(out, "utf8");
    expect(text).toContain(
      "  address: 192.0.2.11 # --advertise-address in /etc/kubernetes/manifests/kube-apiserver.yaml\n",
    );
    expect(text).toMatch(
      regex`# ${catalogPattern(cliEn.init.server, "https://lb.example.internal:6443", `${anyText} /etc/kubernetes/admin.conf`)}\n`,
    );
    expect(parseCluster(text, out)).toMatchObject({
      name: "kubernetes",
      nodes: [
        {
          name: "m1",
          address: "192.0.2.11",
          roles: ["control-plane", "etcd"],
          reach: { kind: "root", root },
        },
      ],
    });
    expect(snapshotTree(root)).toEqual(before);
    expect((await runCli(["check", "-f", out], { now })).code).toBe(3);
  });

  it("takes the other members from the manifest and further nodes from options", async () => {
    const out = join(freshFolder(), "cluster.yaml");
    const args = ["--node", "m2=10.9.9.2", "--worker", "w1=fd00::1"];
    const root = join(unpackFixtures(), "kubeadm-ha-expired/m3");
    const { code } = await runCli(["init", "--root", root, "--out", out, ...args], { now, lang: "zh" });
    expect(code).toBe(0);
    const text = readFileSync(out, "utf8");
    expect(text).toContain(
      "- name: m1 # /etc/kubernetes/manifests/etcd.yaml 中的 --initial-cluster\n  address: 192.0.2.11 # ",
    );
    const { nodes } = parseCluster(text, out);
    expect(nodes.map(({ name, address, roles, reach }) => [name, address, roles.join(), reach.kind])).toEqual(
      [
        ["m3", "192.0.2.13", "control-plane,etcd", "root"],
        ["m1", "192.0.2.11", "control-plane,etcd", "ssh"],
        ["m2", "10.9.9.2", "control-plane,etcd", "ssh"],
        ["w1", "fd00::1", "worker", "ssh"],
      ],
    );
  });

  it("reads the other members from a manifest that was moved away", async () => {
    const root = join(freshFolder(), "m3");
    cpSync(join(unpackFixtures(), "kubeadm-ha-expired/m3"), root, { recursive: true });
    for (const directory of ["root", "var/lib/etcd/member/wal"])
      mkdirSync(join(root, directory), { recursive: true });
    renameSync(join(root, "etc/kubernetes/manifests/etcd.yaml"), join(root, "root/etcd.yaml"));
    const out = join(freshFolder(), "cluster.yaml");
    expect((await runCli(["init", "--root", root, "--out", out], { now })).code).toBe(0);
    const { nodes } = parseCluster(readFileSync(out, "utf8"), out);
    expect(nodes.map(({ name, roles }) => `${name} ${roles.join()}`)).toEqual([
      "m3 control-plane,etcd",
      "m1 control-plane,etcd",
      "m2 control-plane,etcd",
    ]);
    expect(readFileSync(out, "utf8")).toContain("--initial-cluster in /root/etcd.yaml");
  });

  it("names the cluster after its file, or after its kubeconfig if the file is cluster.yaml", async () => {
    const root = fixture("kubeadm-ha-expired/m1");
    const nameIn = async (file: string): Promise<string> => {
      const out = join(freshFolder(), file);
      await runCli(["init", "--root", root, "--out", out], { now });
      return parseCluster(readFileSync(out, "utf8"), out).name;
    };
    expect([await nameIn("shop-prod.yaml"), await nameIn("cluster.yaml")]).toEqual([
      "shop-prod",
      "kubernetes",
    ]);
  });

  it("writes the named control-plane nodes on a machine that is not a node, such as a workstation", async () => {
    const [root, out] = [freshFolder(), join(freshFolder(), "cluster.yaml")];
    const refused = await runCli(["init", "--root", root, "--out", out], { now });
    expect(refused.err).toContain(`${en.actions["name-nodes"]}: perennial init --node NAME=ADDRESS`);
    const args = ["--node", "m1=192.0.2.11", "--node", "m2=192.0.2.12"];
    const done = await runCli(["init", "--root", root, "--out", out, ...args], { now });
    expect([done.code, done.err, done.out]).toEqual([
      0,
      "",
      `${cliEn.init.written(out, "m1=192.0.2.11, m2=192.0.2.12")}\n${cliEn.init.next(`perennial -f ${out}`, false)}\n`,
    ]);
    const { nodes } = parseCluster(readFileSync(out, "utf8"), out);
    expect(nodes.map(({ name, address, reach }) => [name, address, reach.kind])).toEqual([
      ["m1", "192.0.2.11", "ssh"],
      ["m2", "192.0.2.12", "ssh"],
    ]);
  });

  it.each(["tos1", "manager"])("lists the nodes of the TOS page's command, run on %s", async (node) => {
    const [command = ""] = readCommands("../distributions/tos.md", "Renew the certificates").split("\n");
    const args = command
      .replaceAll(/(\w+)=ADDRESS/g, "$1=$1")
      .split(" ")
      .slice(1);
    const [root, out] = [fixture(`tos-expired/${node}`), join(freshFolder(), "cluster.yaml")];
    mkdirSync(join(root, "etc"), { recursive: true });
    writeFileSync(join(root, "etc/hostname"), `${node}\n`);
    const { code, err } = await runCli([...args, "--root", root, "--out", out], { now });
    expect(code, err).toBe(0);
    const { nodes } = parseCluster(readFileSync(out, "utf8"), out);
    expect(nodes.map(({ name, roles }) => `${name} ${roles.join()}`).toSorted()).toEqual([
      "manager worker",
      "tos1 control-plane,etcd",
      "tos2 control-plane,etcd",
      "tos3 control-plane,etcd",
    ]);
  });

  it("overwrites nothing, not even through a link", async () => {
    const directory = freshFolder();
    const root = join(unpackFixtures(), "kubeadm-ha-expired/m1");
    const [out, link] = [join(directory, "cluster.yaml"), join(directory, "link.yaml")];
    writeFileSync(out, "mine\n");
    symlinkSync(join(directory, "elsewhere"), link);
    for (const path of [out, link]) {
      const { code, err } = await runCli(["init", "--root", root, "--out", path], { now });
      expect([code, err]).toEqual([4, expect.stringContaining(`${path} already exists`)]);
      expect(err).toContain(
        `${en.actions["write-other-file"]}: perennial init --out ${path.replace(".yaml", "-2.yaml")} --root ${root}\n`,
      );
    }
    expect([readFileSync(out, "utf8"), existsSync(join(directory, "elsewhere"))]).toEqual(["mine\n", false]);
  });

  it("accepts this node's own name with its own address", async () => {
    const root = join(unpackFixtures(), "kubeadm-ha-expired/m1");
    const [plain, named] = [join(freshFolder(), "cluster.yaml"), join(freshFolder(), "cluster.yaml")];
    await runCli(["init", "--root", root, "--out", plain], { now });
    const { code, err } = await runCli(["init", "--root", root, "--out", named, "--node", "m1=192.0.2.11"], {
      now,
    });
    expect(code, err).toBe(0);
    expect(readFileSync(named, "utf8")).toBe(readFileSync(plain, "utf8").replaceAll(plain, named));
  });

  it("refuses invalid names, duplicates and this node's name with another address, and writes nothing", async () => {
    const out = join(freshFolder(), "cluster.yaml");
    const root = join(unpackFixtures(), "kubeadm-ha-expired/m1");
    for (const args of [["m2"], ["m2=a b"], ["m2=10.0.0.2", "--worker", "m2=10.0.0.3"], ["m1=10.0.0.1"]]) {
      const { code } = await runCli(["init", "--root", root, "--out", out, "--node", ...args], { now });
      expect(code).toBe(2);
    }
    expect(existsSync(out)).toBe(false);
  });

  it("takes nothing from a hostile manifest that would change the meaning of the file", async () => {
    const root = fixture("kubeadm-ha-expired/m3");
    const manifest = join(root, "etc/kubernetes/manifests/etcd.yaml");
    const text = readFileSync(manifest, "utf8");
    const hostile = String.raw`- "--initial-cluster=m2\n  local: true=https://192.0.2.12:2380"`;
    writeFileSync(manifest, text.replace(/- --initial-cluster=.*$/m, hostile));
    const out = join(freshFolder(), "cluster.yaml");
    const { code, err } = await runCli(["init", "--root", root, "--out", out], { now });
    expect([code, err]).toEqual([
      2,
      expect.stringContaining(String.raw`nodes[1].name: invalid name m2\x0a  local: true;`),
    ]);
    expect(existsSync(out)).toBe(false);
  });
});
