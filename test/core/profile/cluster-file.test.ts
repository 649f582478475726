// Parsing cluster.yaml, and reporting every error with its line.
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { parseCluster } from "../../../src/app/target/cluster-files.ts";
import type { ClusterNode } from "../../../src/core/model/cluster/cluster.ts";
import { defaultRenewalPolicy } from "../../../src/core/model/cluster/renewal-policy.ts";
import type { ConfigProblem } from "../../../src/core/model/config-problem.ts";
import { AppError } from "../../../src/core/model/errors.ts";
import { renderError } from "../../../src/report/text/error-text.ts";
import { sampleSize } from "../../support/cases.ts";

const path = "/home/ops/clusters/prod.yaml";

const head = ["apiVersion: perennial/v1", "kind: Cluster", "name: prod"];

function nodesOf(...lines: readonly string[]): readonly ClusterNode[] {
  return parseCluster([...head, "nodes:", ...lines].join("\n"), path).nodes;
}

function faultsOf(text: string): readonly ConfigProblem[] {
  try {
    parseCluster(text, path);
  } catch (error) {
    if (error instanceof AppError && error.code === "cluster-invalid")
      return (error as AppError<"cluster-invalid">).params.faults;
    throw error;
  }
  return [];
}

/** `LINE AT FAULT`. */
function shortFaults(...lines: readonly string[]): readonly string[] {
  return faultsOf(lines.join("\n")).map(({ line, at, fault }) => `${line} ${at} ${fault}`);
}

const byDefault = {
  kind: "ssh",
  user: null,
  port: null,
  identityFile: null,
  jump: null,
  sshConfig: null,
  sudo: false,
};

describe("a cluster file", () => {
  it("applies the default of every key", () => {
    expect(parseCluster([...head, "nodes:", "- name: m1"].join("\n"), path)).toEqual({
      name: "prod",
      profile: null,
      params: {},
      nodes: [
        {
          name: "m1",
          address: null,
          roles: ["control-plane", "etcd"],
          reach: { ...byDefault, host: "m1" },
        },
      ],
      upkeep: defaultRenewalPolicy,
    });
  });

  it("accepts a kubeconfig instead of nodes for a control plane that runs in pods", () => {
    const file = (...lines: readonly string[]) => [...head, "profile: hosted-mesh", ...lines].join("\n");
    expect(parseCluster(file("kubeconfig: kube/mgmt", "context: mgmt"), path)).toMatchObject({
      nodes: [],
      api: { kubeconfig: "/home/ops/clusters/kube/mgmt", context: "mgmt" },
    });
    expect(shortFaults(file("nodes: [{name: m1}]"))).toEqual(["5 nodes unknown-key"]);
    expect(shortFaults(...head, "kubeconfig: x", "nodes: [{name: m1}]")).toEqual([
      "4 kubeconfig unknown-key",
    ]);
  });

  it("accepts only a kubeconfig, optionally with namespaces and a selector", () => {
    const parse = (...lines: readonly string[]) => parseCluster([...head, ...lines].join("\n"), path);
    expect(parse("kubeconfig: kube/eks", "namespaces: [a, b, a]", "selector: team in (x,y)")).toMatchObject({
      profile: null,
      nodes: [],
      api: { kubeconfig: "/home/ops/clusters/kube/eks", context: null },
      scope: { namespaces: ["a", "b"], selector: "team in (x,y)" },
    });
    expect(parse("context: eks")).toMatchObject({
      api: { kubeconfig: null, context: "eks" },
      scope: { namespaces: [], selector: null },
    });
    expect(shortFaults(...head, "kubeconfig: x", "namespaces: [A/b]", "selector: a b")).toEqual([
      "5 namespaces[0] not-of-form",
      "6 selector not-a-selector",
    ]);
    expect(shortFaults(...head)).toEqual(["1 nodes missing"]);
  });

  it.each(["renewalPolicy: {renew: auto}", "upkeep: {renew: ask}", "validity: 2y", "set: {a: b}"])(
    "rejects %s in a file with only a kubeconfig",
    (line) => {
      expect(shortFaults(...head, "kubeconfig: x", line)).toEqual([`5 ${line.split(":")[0]} needs-nodes`]);
    },
  );

  it("configures how the daemon renews the cluster", () => {
    const { upkeep } = parseCluster(
      [
        ...head,
        "nodes:",
        "- name: m1",
        "renewalPolicy:",
        "  renew: auto",
        "  authorities: [etcd-ca]",
        "  before: 25%",
        "  windows:",
        "  - {days: [sat, sun], from: 02:00, to: 05:30, zone: Asia/Shanghai}",
        "  - {from: 23:00, to: 1:00}",
        "  afterCrash: resume",
      ].join("\n"),
      path,
    );
    expect(upkeep).toEqual({
      leaves: "alone",
      authorities: ["etcd-ca"],
      before: { share: 0.25 },
      windows: [
        { days: [6, 0], from: 120, to: 330, zone: "Asia/Shanghai" },
        { days: [0, 1, 2, 3, 4, 5, 6], from: 1380, to: 60, zone: null },
      ],
      afterCrash: "resume",
    });
  });

  it.each([
    ["renewalPolicy: {renew: auto}", "alone"],
    ["renewalPolicy: {renew: alone}", "alone"],
    ["upkeep: {renew: auto}", "alone"],
    ["upkeep: {renew: alone}", "alone"],
    ["renewalPolicy: {renew: manual}", "ask"],
    ["upkeep: {renew: ask}", "ask"],
  ])("accepts standard and former names: %s", (line, leaves) => {
    const { upkeep } = parseCluster([...head, "nodes: [{name: m1}]", line].join("\n"), path);
    expect(upkeep).toEqual({ ...defaultRenewalPolicy, leaves });
  });

  it("reports errors under the name that the file uses, and suggests only standard names", () => {
    const lines = [...head, "nodes: [{name: m1}]", "upkeep: {renew: always}", "constructor: 1", "other: 2"];
    const expected =
      "apiVersion kind name profile set labels requiredApprovals acceptUncheckedBackends validity renewalPolicy ssh nodes copies globalCluster loadBalancer".split(
        " ",
      );
    expect(faultsOf(lines.join("\n"))).toMatchObject([
      { line: 5, at: "upkeep.renew", fault: "not-one-of", value: "always", expected: ["manual", "auto"] },
      { line: 6, at: "constructor", fault: "unknown-key", value: "constructor", expected },
      { line: 7, at: "other", fault: "unknown-key", value: "other", expected },
    ]);
  });

  it("rejects a policy under both names", () => {
    expect(
      shortFaults(...head, "nodes: [{name: m1}]", "renewalPolicy: {renew: manual}", "upkeep: {renew: auto}"),
    ).toEqual(["6 upkeep unknown-key"]);
  });

  it("reports every invalid line of renewalPolicy", () => {
    expect(
      shortFaults(
        ...head,
        "nodes: [{name: m1}]",
        "renewalPolicy:",
        "  renew: always",
        "  before: soon",
        "  windows:",
        "  - {days: [weekend], from: 25:00, zone: Mars/Olympus}",
      ),
    ).toEqual([
      "6 renewalPolicy.renew not-one-of",
      "7 renewalPolicy.before not-a-duration",
      "9 renewalPolicy.windows[0].days[0] not-one-of",
      "9 renewalPolicy.windows[0].from not-of-form",
      "9 renewalPolicy.windows[0].to missing",
      "9 renewalPolicy.windows[0].zone not-a-zone",
    ]);
  });

  it("connects to a node at its address unless a host is specified", () => {
    const [a, b, c] = nodesOf(
      "- {name: a, address: 10.0.0.1}",
      "- {name: b, address: 10.0.0.2, ssh: {host: bastion-b}}",
      "- {name: c, address: fd00::3, ssh: {port: 2222}}",
    );
    expect([a, b, c].map((node) => (node?.reach.kind === "ssh" ? node.reach.host : null))).toEqual([
      "10.0.0.1",
      "bastion-b",
      "fd00::3",
    ]);
  });

  it("accepts a profile, parameters and ssh defaults, which a node can override", () => {
    const cluster = parseCluster(
      [
        ...head,
        "profile: kubeadm",
        "set: {pkiDir: /data/pki, depth: 007}",
        "ssh: {config: ssh_config, user: ops, port: 2200, identityFile: ~/.ssh/id, jump: me@bastion, sudo: yes, sudoPasswordFile: sudo.txt}",
        "nodes:",
        "- name: a",
        "- name: b",
        "  ssh: {user: root, identityFile: keys/b, sudo: no}",
        "- name: c",
        "  ssh: admin@10.0.0.3:22",
      ].join("\n"),
      path,
    );
    const usual = {
      ...byDefault,
      user: "ops",
      port: 2200,
      identityFile: "~/.ssh/id",
      jump: "me@bastion",
      sshConfig: "/home/ops/clusters/ssh_config",
      sudo: true,
      sudoPasswordFile: "/home/ops/clusters/sudo.txt",
    };
    expect(cluster.profile).toBe("kubeadm");
    expect(cluster.params).toEqual({ pkiDir: "/data/pki", depth: "007" });
    expect(cluster.nodes.map(({ reach }) => reach)).toEqual([
      { ...usual, host: "a" },
      { ...usual, host: "b", user: "root", identityFile: "/home/ops/clusters/keys/b", sudo: false },
      { ...usual, host: "10.0.0.3", user: "admin", port: 22 },
    ]);
  });

  it.each([
    ["10.0.0.3", { host: "10.0.0.3" }],
    ["ops@h", { user: "ops", host: "h" }],
    ["h:22", { host: "h", port: 22 }],
    ["fd00::9", { host: "fd00::9" }],
    ["ops@[fd00::9]:2222", { user: "ops", host: "fd00::9", port: 2222 }],
    ["me@example.com@h", { user: "me@example.com", host: "h" }], // A directory service login.
  ])("reads ssh: %s", (text, expected) => {
    expect(nodesOf(`- {name: a, ssh: "${text}"}`)[0]?.reach).toEqual({ ...byDefault, ...expected });
  });

  it("resolves paths relative to its own directory", () => {
    const roots = ["m1", "./m2", "../m3", "/abs/../m4", "../../../../m5"];
    const read = nodesOf(...roots.map((root, index) => `- {name: n${index}, root: ${root}}`));
    expect(read.map(({ reach }) => reach)).toEqual(
      ["/home/ops/clusters/m1", "/home/ops/clusters/m2", "/home/ops/m3", "/m4", "/m5"].map((root) => ({
        kind: "root",
        root,
      })),
    );
  });

  it("accepts one node as the local machine, and each role once", () => {
    const [node] = nodesOf("- name: w1", "  local: true", "  roles: [worker, worker]");
    expect(node).toEqual({ name: "w1", address: null, roles: ["worker"], reach: { kind: "local" } });
  });
});

describe("an error in a cluster file", () => {
  it("is reported together with all others, by line", () => {
    expect(
      shortFaults(
        "apiVersion: perennial/v2",
        "kind: Cluster",
        "nodess: 1",
        "profile: rke",
        "set: {a: [1]}",
        "ssh: {port: 0, hosts: x}",
        "nodes:",
        "- name: m1",
        "  root: x",
        "  local: true",
        "- name: m1",
        '  ssh: "-oProxyCommand=x@h:99999"',
        "- local: maybe",
        "  roles: [master]",
      ),
    ).toEqual([
      "1 apiVersion not-one-of",
      "1 name missing",
      "3 nodess unknown-key",
      "4 profile not-one-of",
      "5 set.a not-text",
      "6 ssh.hosts unknown-key",
      "6 ssh.port not-a-port",
      "9 nodes[0].root several-reaches",
      "11 nodes[1].name duplicate",
      "12 nodes[1].ssh not-a-user",
      "12 nodes[1].ssh not-a-port",
      "13 nodes[2].name missing",
      "13 nodes[2].local not-a-boolean",
      "14 nodes[2].roles[0] not-one-of",
    ]);
  });

  it.each([
    ["", ["1  empty"]],
    ["# nothing\n", ["1  empty"]],
    ["- a", ["1  not-a-mapping"]],
    ["a: b: c", ["1  not-yaml"]],
    [[...head, "nodes: []"].join("\n"), ["4 nodes empty"]],
    [[...head, "nodes: m1"].join("\n"), ["4 nodes not-a-list"]],
    [head.join("\n"), ["1 nodes missing"]],
    [[...head, "nodes:", "- m1"].join("\n"), ["5 nodes[0] not-a-mapping"]],
    [[...head, "nodes:", "- {name: ''}"].join("\n"), ["5 nodes[0].name empty"]],
    [[...head, "nodes:", "- {name: a/b}"].join("\n"), ["5 nodes[0].name not-a-name"]],
    [[...head, "nodes:", "- {name: a, roles: []}"].join("\n"), ["5 nodes[0].roles empty"]],
    [[...head, "nodes:", "- {name: a, address: a b}"].join("\n"), ["5 nodes[0].address not-a-host"]],
    [
      [...head, "nodes:", "- {name: a, ssh: {sudo: maybe}}"].join("\n"),
      ["5 nodes[0].ssh.sudo not-a-boolean"],
    ],
    [[...head, "nodes:", "- {name: a, ssh: {jump: -x}}"].join("\n"), ["5 nodes[0].ssh.jump not-a-jump"]],
    [[...head, "nodes:", "- {name: a, ssh: {config: x}}"].join("\n"), ["5 nodes[0].ssh.config unknown-key"]],
    [[...head, "nodes:", "- {name: a}", "---", "a: b"].join("\n"), ["7  several-documents"]],
  ])("%j", (text, expected) => {
    expect(shortFaults(text)).toEqual(expected);
  });

  it("is reported for duplicate nodes (by name, address, root or login) and for two local nodes", () => {
    expect(
      shortFaults(
        ...head,
        "nodes:",
        "- {name: a, address: 10.0.0.1, root: t}",
        "- {name: b, address: 10.0.0.1, root: ./t}",
        "- {name: c, ssh: h}",
        "- {name: d, ssh: {host: h}}",
        "- {name: e, ssh: h:23}",
        "- {name: f, local: true}",
        "- {name: g, local: true}",
      ),
    ).toEqual([
      "6 nodes[1].address duplicate",
      "6 nodes[1].root duplicate",
      "8 nodes[3].ssh duplicate",
      "11 nodes[6].local second-local",
    ]);
  });

  it("names its line and key in both languages", () => {
    const error = new AppError("cluster-invalid", {
      path,
      faults: faultsOf([...head, "nodes:", "- {name: a, rol: 1}"].join("\n")),
    });
    expect(error).toMatchObject({
      code: "cluster-invalid",
      params: { path, faults: [{ fault: "unknown-key", line: 5 }] },
    });
    expect(renderError(error, "en").error.split("\n")).toEqual([
      expect.stringContaining(path),
      expect.stringMatching(/\b5\b.*nodes\[0\]\.rol: .*name, address, roles, local, root, ssh/),
    ]);
    expect(renderError(error, "zh").error.split("\n")).toEqual([
      expect.stringContaining(path),
      expect.stringMatching(/\b5\b.*nodes\[0\]\.rol：.*name、address、roles、local、root、ssh/),
    ]);
  });

  it("is reported for every hostile host, user and jump value, which is never parsed as an option", async () => {
    await fc.assert(
      fc.property(fc.constantFrom("host", "user", "jump"), fc.string({ unit: "binary" }), (key, rest) => {
        const value = `-${rest}`;
        const text = [...head, "nodes:", `- {name: a, ssh: {${key}: ${JSON.stringify(value)}}}`].join("\n");
        expect(faultsOf(text).length).toBeGreaterThan(0);
      }),
      { numRuns: sampleSize(100) },
    );
  });

  it("is always an AppError with a line number in the file", async () => {
    const line = fc.oneof(
      fc.constantFrom(
        ...head,
        "nodes:",
        "- name: a",
        "  local: true",
        "  root: x",
        "  roles: [worker]",
        "  ssh: {user: x}",
        "ssh: {port: 22}",
        "  name: ~",
        "name:",
        "set: {a: b}",
        "- ",
        "&a [*a]",
      ),
      fc.string(),
    );
    await fc.assert(
      fc.property(fc.array(line, { maxLength: 12 }), (lines) => {
        const text = lines.join("\n");
        for (const fault of faultsOf(text)) {
          expect(fault.line).toBeGreaterThanOrEqual(1);
          expect(fault.line).toBeLessThanOrEqual(text.split("\n").length);
        }
      }),
      { numRuns: sampleSize(500) },
    );
  });

  it("in one changed field is reported for that field, at its line", async () => {
    const broken = {
      "name: a": ["name: a b", "nodes[0].name"],
      "address: 10.0.0.1": ["address: -x", "nodes[0].address"],
      "port: 22": ["port: 65536", "nodes[0].ssh.port"],
      "user: ops": ["user: -l", "nodes[0].ssh.user"],
      "sudo: true": ["sudo: 1", "nodes[0].ssh.sudo"],
    } as const;
    const good = [
      "- name: a",
      "  address: 10.0.0.1",
      "  ssh:",
      "    port: 22",
      "    user: ops",
      "    sudo: true",
    ];
    await fc.assert(
      fc.property(fc.subarray(Object.keys(broken) as (keyof typeof broken)[]), (keys) => {
        const lines = [...head, "nodes:", ...good].map((text) => {
          const key = keys.find((one) => text.endsWith(one));
          return key === undefined ? text : text.replace(key, broken[key][0]);
        });
        const found = faultsOf(lines.join("\n")).map(({ line, at }) => `${line} ${at}`);
        const expected = keys
          .map((key) => `${lines.findIndex((text) => text.endsWith(broken[key][0])) + 1} ${broken[key][1]}`)
          .toSorted();
        expect(found.toSorted()).toEqual(expected);
      }),
    );
  });
});

describe("loadBalancer", () => {
  const nodes = "nodes: [{name: m1}]";

  it("has a pause and two commands", () => {
    const text = [...head, nodes, "loadBalancer: {pause: 2m, removeBackend: a, addBackend: b}"].join("\n");
    expect(parseCluster(text, path).loadBalancer).toEqual({
      pauseSeconds: 120,
      commands: { remove: "a", add: "b" },
    });
  });

  it.each([
    ["removeBackend: a", "missing"],
    ["addBackend: a", "missing"],
    ["pause: 30d", "not-a-duration"],
    ["pause: 30", "not-a-duration"],
  ])("rejects {%s}", (setting, fault) => {
    expect(faultsOf([...head, nodes, `loadBalancer: {${setting}}`].join("\n"))).toMatchObject([{ fault }]);
  });
});
