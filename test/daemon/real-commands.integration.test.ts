// Runs the real command line for the daemon, on directories.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { openClusterDirectory } from "../../src/daemon/cluster-directory.ts";
import { realCommands } from "../../src/daemon/commands/real-commands.ts";
import { localizePlanFailure } from "../../src/daemon/model/localized-text.ts";
import { findJournalId, type RunLine, type RunOrder } from "../../src/daemon/model/run.ts";
import { createRun, recordOutput, toRunScope } from "../../src/daemon/policy/runs.ts";
import { type RunDetails, toRunView } from "../../src/daemon/views/run.ts";
import { serveMessages } from "../../src/report/text/checks/cluster-status-text.ts";
import { builtCli } from "../support/cli.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";
import { createFile, recordWith } from "./simulated.ts";

const { signal } = new AbortController();

it("reports a scan that exceeds the output limit", async () => {
  const tool = { program: "/bin/sh", args: ["-c", "yes"] };
  const commands = realCommands({ tool, stateDirectory: freshFolder() });
  expect(await commands.scan(createFile(), signal)).toEqual({
    failure: {
      en: serveMessages("en").scanFailures.outputLimit,
      zh: serveMessages("zh").scanFailures.outputLimit,
    },
  });
});

const clusterAt = (path: string) => createFile({ path, isLive: false });

it("localizes the error of a failed command", async () => {
  const tool = { program: process.execPath, args: [builtCli()] };
  const commands = realCommands({ tool, stateDirectory: freshFolder() });
  const cluster = clusterAt(join(freshFolder(), "absent.yaml"));
  const scan = await commands.scan(cluster, signal);
  if (!("failure" in scan)) throw new Error("the scan succeeded");
  expect(scan.failure.en).toContain(cluster.path);
  expect(scan.failure.en).not.toMatch(/[{\u4e00-\u9fff]/);
  expect(scan.failure.zh).toMatch(/[\u4e00-\u9fff]/);
  const plan = await commands.plan(cluster, { withinMs: 86_400_000, authorities: [] }, signal);
  if (!("refused" in plan)) throw new Error("a plan was created");
  expect(localizePlanFailure(plan.refused)).toEqual({
    en: `perennial plan -f ${cluster.path} failed: ${scan.failure.en}`,
    zh: `perennial plan -f ${cluster.path} 失败：${scan.failure.zh}`,
  });
});

it("reports a plan that it cannot read, instead of concluding that nothing is due", async () => {
  const tool = { program: "/bin/sh", args: ["-c", 'for out; do :; done; echo "{" > "$out"'] };
  const commands = realCommands({ tool, stateDirectory: freshFolder() });
  expect(
    await commands.plan(clusterAt("c.yaml"), { withinMs: 86_400_000, authorities: [] }, signal),
  ).toMatchObject({ refused: { code: "plan-invalid" } });
});

it("quotes the stderr of a command that crashed", async () => {
  const tool = { program: "/bin/sh", args: ["-c", "echo 'error: out of memory' >&2; exit 134"] };
  const commands = realCommands({ tool, stateDirectory: freshFolder() });
  expect(await commands.scan(clusterAt("c.yaml"), signal)).toEqual({
    failure: { en: "error: out of memory", zh: "error: out of memory" },
  });
});

it("scans, plans, runs and rolls back, and reads a changed cluster file again", async () => {
  const folder = freshFolder();
  const root = fixture("kubeadm-ecdsa-expired/m1");
  const file = (name: string): string =>
    [
      "apiVersion: perennial/v1",
      "kind: Cluster",
      `name: ${name}`,
      "nodes:",
      `- {name: m1, root: ${root}}`,
      "",
    ].join("\n");
  writeFileSync(join(folder, "one.yaml"), file("one"));
  const source = openClusterDirectory(folder, []);
  const [cluster] = await source.list();
  if (cluster === undefined) throw new Error("no cluster");
  // The daemon's runs would otherwise be stored in this machine's state directory.
  const script = 'case $3 in apply | rollback) exec "$@" --state-dir "$0" ;; esac; exec "$@"';
  const tool = { program: "/bin/sh", args: ["-c", script, freshFolder(), process.execPath, builtCli()] };
  const commands = realCommands({ tool, stateDirectory: join(folder, "state") });

  const scanned = await commands.scan(cluster, signal);
  if ("failure" in scanned) throw new Error(scanned.failure.en);
  const expiries = scanned.scan.certificates.map(({ notAfter }) => notAfter ?? 0);
  expect(Math.min(...expiries)).toBeLessThan(Date.now());

  const planned = await commands.plan(cluster, { withinMs: 30 * 86_400_000, authorities: [] }, signal);
  if (!("summary" in planned)) throw new Error(JSON.stringify(planned));
  const id = planned.summary.digest.replace("sha256:", "");
  expect(commands.renderPlan(planned.document, cluster.path, "zh")).toContain("apiserver");
  const printed = commands.renderPlan(planned.document, cluster.path, "en");
  expect(new Set(printed?.match(/\/[\w/]+\/RUN\/before/g))).toEqual(
    new Set(["/var/lib/perennial/clusters/one/runs/RUN/before"]),
  );

  const order: RunOrder = {
    key: "run",
    cluster: "one",
    path: cluster.path,
    what: "apply",
    plan: id,
    run: null,
    by: "wei",
    ticket: "CHG-7",
    window: null,
    startedAt: Date.now(),
  };
  const execute = async (own: RunOrder): Promise<RunDetails> => {
    await commands.start(own, planned.document);
    const lines: RunLine[] = [];
    await new Promise<void>((resolve) => {
      commands.follow(own, (line) => {
        lines.push(line);
        if ("gone" in line) resolve();
      });
    });
    const queued = recordWith({ runs: [createRun(own, toRunScope(planned.summary), false)] });
    const record = recordOutput(queued, { lines, nodesDone: 0, now: Date.now() });
    return {
      record,
      run: record.runs[0]!,
      plan: planned.summary,
      output: { lines, resumed: null },
      now: Date.now(),
    };
  };
  const run = await execute(order);
  expect(toRunView(run, "en")).toMatchObject({ state: "succeeded", by: "wei", next: [] });
  expect(await commands.plan(cluster, { withinMs: 86_400_000, authorities: [] }, signal)).toEqual({
    nothing: true,
  });
  expect(commands.hasRun(order.key)).toBe(true);

  // The restored certificates have expired, which the command reports in an additional line.
  const undo = await execute({
    ...order,
    key: "undo",
    what: "rollback",
    plan: null,
    run: findJournalId(run.output.lines),
  });
  expect(toRunView(undo, "zh")).toMatchObject({ state: "rolled-back", undo: null });

  writeFileSync(join(folder, "one.yaml"), file("renamed"));
  writeFileSync(join(folder, "two.yaml"), "nodes: 7\n");
  expect((await source.list()).map(({ id: name, error }) => [name, error === null])).toEqual([
    ["one", true],
    ["two", false],
  ]);
});
