// Each state has one next step, and following it fixes the problem. The property test runs the advised
// commands on randomly damaged clusters. test/advice-loop also judges the result independently.
import { spawnSync } from "node:child_process";
import { copyFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import * as fc from "fast-check";
import { beforeAll, describe, expect, it } from "vitest";
import { fileAddress } from "../../src/core/model/address.ts";
import type { AnyFinding } from "../../src/core/model/checks/finding.ts";
import { nextStep } from "../../src/core/plan/next-step/next-step.ts";
import { diagnoseEn } from "../../src/report/catalog/diagnose/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { type NextStepJson, nextStepToJson } from "../../src/report/text/checks/next-step-text.ts";
import { catalogPattern, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import {
  apiserverLeaf,
  authorityIn,
  controlPlane,
  edit,
  pki,
  replacePair,
} from "../support/control-plane.ts";
import {
  controlPlaneNodes,
  type Damage,
  type DamagedCluster,
  damagedCluster,
  leaves,
  makeTrees,
  type Node,
  shared,
  workerFiles,
} from "../support/damaged-cluster.ts";
import { fixture } from "../support/fixtures.ts";
import { wholeTree } from "../support/operator.ts";
import { needs } from "../support/prerequisites.ts";
import { isExhaustive } from "../support/release-tier.ts";

interface State {
  /** The findings that need attention, as `code node name`. */
  readonly findings: readonly string[];
  readonly step: NextStepJson;
  readonly text: string;
}

async function stateOf({ target }: DamagedCluster): Promise<State> {
  const { out } = await runCli(["check", ...target, "-o", "json"]);
  const { findings, nextStep: step } = JSON.parse(out) as {
    readonly findings: readonly Readonly<Record<"code" | "node" | "name" | "severity", string>>[];
    readonly nextStep: NextStepJson;
  };
  return {
    findings: findings.flatMap(({ code, node, name, severity }) =>
      severity === "info" ? [] : `${code} ${node} ${name}`,
    ),
    step,
    text: step.actions.map(({ text }) => text).join("\n"),
  };
}

function firstCommand({ actions }: NextStepJson): string | undefined {
  return actions.find(({ command }) => command !== undefined)?.command;
}

/** Fails if the command is refused. Exit code 3 means that it did its work and something else still needs attention. */
async function type(command: string): Promise<void> {
  const start = command.indexOf(" && perennial ");
  if (start >= 0) {
    await type(command.slice(0, start));
    // The first screen after a repair only shows the next step.
    return command.startsWith("renew ", start + " && perennial ".length)
      ? type(command.slice(start + " && ".length))
      : undefined;
  }
  if (!command.startsWith("perennial ")) {
    const { status, stderr } = spawnSync("sh", ["-c", command], { encoding: "utf8" });
    return expect(status, `${command}\n${stderr}`).toBe(0);
  }
  const { code, out, err } = await runCli([...command.split(" ").slice(1), "--yes"]);
  expect([0, 3], `${command}\n${out}${err}`).toContain(code);
}

function damageOf(nodes: readonly Node[]): fc.Arbitrary<Damage> {
  return fc.constantFrom(...nodes).chain((node) => {
    const leafFiles = node === "w1" ? workerFiles.slice(0, 1) : leaves;
    const whole = node === "w1" ? workerFiles : [...leaves, ...shared];
    const files = fc.constantFrom(...whole).chain((all) => fc.subarray([...all], { minLength: 1 }));
    return fc.oneof(
      fc.record({
        node: fc.constant(node),
        files: fc.constantFrom(...leafFiles),
        how: fc.constant("expired"),
      }),
      {
        weight: 3,
        arbitrary: fc.record({
          node: fc.constant(node),
          files,
          how: fc.constantFrom("missing", "foreign", "garbled"),
        }),
      },
    );
  });
}

const seed = Number(process.env["PERENNIAL_TEST_SEED"] ?? 29);
const numRuns = Number(process.env["PERENNIAL_TEST_RUNS"] ?? (isExhaustive ? 50 : 8));
const maxCommands = 3;

describe("following the next step", () => {
  let trees: Awaited<ReturnType<typeof makeTrees>>;
  beforeAll(async () => {
    trees = await makeTrees();
  });

  async function follow(nodes: readonly Node[], damages: readonly Damage[]): Promise<void> {
    const cluster = damagedCluster(trees, nodes, damages);
    let state = await stateOf(cluster);
    const typed: string[] = [];
    while (state.step.code === "renew" || state.step.code === "repair-files") {
      const command = firstCommand(state.step)!;
      typed.push(command);
      expect(typed.length, typed.join("\n")).toBeLessThanOrEqual(maxCommands);
      await type(command);
      const before = state;
      state = await stateOf(cluster);
      // A repair can reveal a problem that the damaged file has hidden, so only a renewal must add nothing.
      const added = state.findings.filter((one) => !before.findings.includes(one));
      expect(before.step.code === "renew" ? added : [], typed.join("\n")).toEqual([]);
    }
    if (state.findings.length === 0) return;
    const left = `${typed.join("\n")}\n${state.findings.join("\n")}\n${state.step.code}: ${state.text}`;
    const authorities = new Set(state.step.actions.flatMap(({ params }) => Object.values(params).flat()));
    const isNamed = (file: string): boolean =>
      state.text.includes(file) || authorities.has(basename(file.replace("etcd/", "etcd-"), ".key"));
    expect(cluster.lost.some(isNamed), left).toBe(true);
  }

  describe("in a cluster where one node has a wrong shared file", () => {
    const expired: readonly Damage[] = controlPlaneNodes.map((node) => ({
      node,
      files: leaves.flat(),
      how: "expired",
    }));
    const cases = [
      { files: shared[0]!, how: "foreign" },
      { files: shared[1]!.filter((file) => file.endsWith(".crt")), how: "missing" },
      { files: shared[3]!, how: "foreign" },
    ] as const;

    it.each(cases)("renew refuses, and leads to the repair: $how $files", async (damage) => {
      const { target, folder: directory } = damagedCluster(trees, controlPlaneNodes, [
        ...expired,
        { node: "m2", ...damage },
      ]);
      const before = wholeTree(join(directory, "m2"));

      const { code, err } = await runCli(["renew", ...target, "--yes"]);

      expect(code).toBe(4);
      expect(err).toMatch(catalogPattern(en.refusals["shared-file-wrong"], { nodes: ["m2"] }));
      expect(err.trimEnd().split("\n").at(-1)).toMatch(/^hint: .*: perennial -f /);
      expect(wholeTree(join(directory, "m2"))).toEqual(before);
    });

    it("renew refuses to leave a worker down that lacks the CA certificate", async () => {
      const nodes = [...controlPlaneNodes, "w1"] as const;
      const damages: readonly Damage[] = [
        ...expired,
        { node: "w1", files: workerFiles[0]!, how: "expired" },
        { node: "w1", files: workerFiles[1]!, how: "missing" },
      ];
      const { target } = damagedCluster(trees, nodes, damages);

      const { code, err } = await runCli(["renew", ...target, "--yes"]);

      expect(code).toBe(4);
      expect(err).toContain("ca.crt on w1 is missing");
      await follow(nodes, damages);
    });

    it("diagnose confirms a foreign CA, although that node's files agree with each other", async () => {
      const files = [...shared[0]!, ...leaves.flat(), ...shared[1]!, ...shared[2]!];
      const { target } = damagedCluster(trees, controlPlaneNodes, [{ node: "m2", files, how: "foreign" }]);

      const { code, out } = await runCli(["diagnose", ...target]);

      expect(code).toBe(3);
      expect(out).toMatch(
        regex`${diagnoseEn.certainties.confirmed} ${catalogPattern(diagnoseEn.causes["unknown-authority"])}[^]* ca: /etc/kubernetes/pki/ca\.crt`,
      );
      expect(out).not.toMatch(
        regex`${catalogPattern(diagnoseEn.steps.none)}|${catalogPattern(diagnoseEn.nextOn)}`,
      );
      expect(out.trimEnd().split("\n").at(-1)).toMatch(/^mv .*m2.*ca\.crt/);
    });
  });

  const layouts: readonly (readonly Node[])[] = [
    [...controlPlaneNodes, "w1"],
    ["m1", "w1"],
  ];
  for (const nodes of layouts)
    it(
      `repairs ${nodes.join(", ")} within three commands, or names the file that no node has`,
      needs("openssl"),
      async () => {
        const damages = fc.array(damageOf(nodes), { minLength: 1, maxLength: 4 });
        await fc.assert(
          fc.property(damages, (chosen) => follow(nodes, chosen)),
          { seed, numRuns },
        );
      },
    );
});

it("is the same in the first screen, check and plan for one expired member of an HA cluster", async () => {
  const root = fixture("kubeadm-ha-expired/m1");
  const lines = await Promise.all(
    [[], ["check"], ["plan"]].map(
      async (args) => /^Next: +(.*)$/m.exec((await runCli([...args, "--root", root])).out)?.[1],
    ),
  );
  expect(lines).toEqual(Array(3).fill(`perennial init --root ${root}; then perennial renew -f cluster.yaml`));
});

describe("an open run", () => {
  it.each([
    [{}, /^perennial resume$/],
    [{ hasStuckWorkers: true }, /^perennial runs close r1 && perennial$/],
  ] as const)("is resumed, unless that has already failed for its workers: %o", (params, command) => {
    const finding: AnyFinding = {
      code: "run-unfinished",
      severity: "critical",
      node: "m1",
      slot: null,
      name: "r1",
      address: fileAddress("m1", "/var/lib/perennial"),
      params: { run: "r1", ...params },
    };
    const situation = { facts: null, withinSeconds: 0, hasClusterFile: false, peers: null, plan: () => null };
    const step = nextStep({ ...situation, findings: [finding] });
    expect(firstCommand(nextStepToJson(step, { nodes: ["m1"], root: "/", at: 0 }))).toMatch(command);
  });
});

describe("a state in which nothing has expired", () => {
  const stepOn = async (root: string): Promise<NextStepJson> =>
    (await stateOf({ folder: root, target: ["--root", root], lost: [] })).step;

  it("gets the names that a certificate lacks", async () => {
    const root = await controlPlane();
    await replacePair(root, "apiserver", {
      ...apiserverLeaf,
      sans: apiserverLeaf.sans?.slice(0, -1) ?? [],
      authority: authorityIn(root, "ca"),
    });
    const command = firstCommand(await stepOn(root));

    expect(command).toBe(`perennial renew --add-san m1/apiserver=192.0.2.11 --root ${root}`);
    await type(command!);
    expect((await stepOn(root)).code).toBe("none");
  });

  it("never replaces the public key of another token signer with this cluster's", async () => {
    const root = await controlPlane();
    writeFileSync(pki(root, "signer.pub"), "ssh-rsa AAAA\n");
    edit(root, "etc/kubernetes/manifests/kube-apiserver.yaml", "pki/sa.pub", "pki/signer.pub");

    const step = await stepOn(root);

    expect([step.code, step.actions.at(-1)?.code]).toEqual(["resolve-finding", "convert-public-key"]);
  });

  it("asks before everything is signed with a CA that has replaced the old one", async () => {
    const [root, other] = [await controlPlane(), await controlPlane({ node: "other" })];
    for (const file of ["ca.crt", "ca.key"]) copyFileSync(pki(other, file), pki(root, file));

    const { code, actions } = await stepOn(root);

    expect([code, ...actions.map((action) => action.code)]).toEqual([
      "confirm-ca",
      "restore-replaced-files",
      "adopt-new-ca",
    ]);
  });
});
