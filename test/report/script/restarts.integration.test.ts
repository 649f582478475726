// Restarts by the script, with a crictl that knows one container and a listener that has to present the new certificate.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import type { RestartStep } from "../../../src/core/model/plan/live-step.ts";
import type { Plan } from "../../../src/core/model/plan/plan.ts";
import { scriptMessages } from "../../../src/report/script/messages.ts";
import { renderScript } from "../../../src/report/script/render-script.ts";
import { fixture } from "../../support/fixtures.ts";
import { needs } from "../../support/prerequisites.ts";
import { planFor, withRestart } from "../../support/script-plan.ts";
import {
  killedAfter,
  runScript,
  type ScriptOptions,
  usualPath,
  withText,
  workOf,
} from "../../support/script-run.ts";
import { type FakeRuntime, startFakeRuntime } from "../../support/script-runtime.ts";
import { snapshotTree } from "../../support/tree.ts";

const runtimes: FakeRuntime[] = [];
afterEach(() => {
  for (const runtime of runtimes.splice(0)) runtime.close();
});

interface Node {
  readonly root: string;
  readonly runtime: FakeRuntime;
  readonly plan: Plan;
  readonly options: ScriptOptions;
}

async function node(how: { readonly anonymous?: number } = {}): Promise<Node> {
  const root = fixture("kubeadm-ecdsa-expired/m1");
  const runtime = await startFakeRuntime(root, how);
  runtimes.push(runtime);
  const plan = withRestart(await planFor(root, { names: ["apiserver"] }), runtime.port);
  const path = `${runtime.folder}:${usualPath}`;
  return { root, runtime, plan, options: { path, environment: runtime.environment } };
}

/** A plan that restarts the kubelet before the other process, as a node with expired certificates needs. */
function kubeletFirst(plan: Plan): Plan {
  const kubelet: RestartStep = {
    kind: "bounce",
    id: "m1/bounce/kubelet",
    consumer: "kubelet",
    when: "always",
    graceSeconds: 30,
    reloadSeconds: 0,
    timeoutSeconds: 10,
    health: { form: "none" },
    demands: [],
    access: null,
  };
  const phases = plan.phases.map((phase) =>
    phase.id === "restart"
      ? {
          ...phase,
          nodes: phase.nodes.map((each) => ({ ...each, steps: [kubelet, ...each.steps] })),
        }
      : phase,
  );
  return { ...plan, phases };
}

/**
 * A fake systemctl that logs to crictl's list of calls. The given text determines the result of `restart`.
 */
function writeSystemctl({ root, runtime }: Node, onRestart = ""): void {
  mkdirSync(join(root, "run/systemd/system"), { recursive: true });
  writeFileSync(
    join(runtime.folder, "systemctl"),
    `#!/bin/sh\necho "systemctl $*" >>"$FAKE/calls"\n[ "$1" != restart ] || {\n:\n${onRestart}\n}\n`,
    { mode: 0o755 },
  );
}

const effects = (calls: readonly string[]): readonly string[] =>
  calls.filter((call) => /^(stop|stopp|rm|rmp|systemctl restart) /.test(call));

describe("restarts by the script", needs("openssl"), () => {
  it(
    "stops and removes the container, then waits for a new one and for the new served certificate",
    { timeout: 900_000 },
    async () => {
      const { runtime, plan, options } = await node();
      const script = renderScript(plan, { lang: "en" });
      const dying = killedAfter(script, "done m1/bounce/kube-apiserver");
      expect(await runScript(dying, ["apply", "--yes"], options)).toMatchObject({ signal: "SIGKILL" });
      expect(await runScript(script, ["apply", "--yes"], options)).toMatchObject({ code: 0 });
      expect(effects(runtime.calls())).toEqual(["stop -t 7 old-1", "stopp pod-1", "rm old-1", "rmp pod-1"]);
      const object = `/api/v1/namespaces/kube-system/configmaps`;
      const name = `perennial-by-hand-${/^D12=(.*)$/m.exec(script)?.[1]}`;
      expect(runtime.asked[0]).toBe("GET /livez");
      expect(runtime.asked.slice(-2)).toEqual([`POST ${object}`, `DELETE ${object}/${name}`]);
      expect(await runScript(script, ["undo", "--yes"], options)).toMatchObject({ code: 0 });
      expect(runtime.calls()).toContain("stop -t 30 after-old-1");
    },
  );

  it("restarts the kubelet first, and last during a rollback", { timeout: 900_000 }, async () => {
    const one = await node();
    writeSystemctl(one);
    const script = renderScript(kubeletFirst(one.plan), { lang: "en" });
    const applied = await runScript(script, ["apply", "--yes"], one.options);
    expect(applied, applied.text).toMatchObject({ code: 0 });
    const there = effects(one.runtime.calls());
    expect(there.slice(0, 2)).toEqual(["systemctl restart kubelet", "stop -t 7 old-1"]);
    expect(await runScript(script, ["undo", "--yes"], one.options)).toMatchObject({ code: 0 });
    const back = effects(one.runtime.calls()).slice(there.length);
    expect([back[0], back.at(-1)]).toEqual(["stop -t 30 after-old-1", "systemctl restart kubelet"]);
  });

  it("restores every file even if a process does not come back, and retries that process", async () => {
    const one = await node();
    writeSystemctl(one, `[ ! -e "$FAKE/broken" ]`);
    const before = snapshotTree(one.root);
    const script = renderScript(kubeletFirst(one.plan), { lang: "en" });
    expect(await runScript(script, ["apply", "--yes"], one.options)).toMatchObject({ code: 0 });
    const done = one.runtime.calls().length;
    writeFileSync(join(one.runtime.folder, "broken"), "");
    const undone = await runScript(script, ["undo", "--yes"], one.options);
    expect(undone).toMatchObject({ code: 6 });
    expect(undone.text).toContain(`${scriptMessages("en").not_rebounced} kubelet`);
    expect(snapshotTree(one.root)).toEqual(before);
    const first = effects(one.runtime.calls().slice(done));
    expect(first).toContain("stop -t 30 after-old-1");
    writeFileSync(join(one.runtime.folder, "systemctl"), `#!/bin/sh\necho "systemctl $*" >>"$FAKE/calls"\n`);
    expect(await runScript(script, ["undo", "--yes"], one.options)).toMatchObject({ code: 0 });
    expect(effects(one.runtime.calls().slice(done)).slice(first.length)).toEqual([
      "systemctl restart kubelet",
    ]);
  });

  it("resumes a started undo, and no longer applies", { timeout: 900_000 }, async () => {
    const { root, runtime, plan, options } = await node();
    const before = snapshotTree(root);
    const script = renderScript(plan, { lang: "en" });
    expect(await runScript(script, ["apply", "--yes"], options)).toMatchObject({ code: 0 });
    const dying = killedAfter(script, "rebounced kube-apiserver");
    expect(await runScript(dying, ["undo", "--yes"], options)).toMatchObject({ signal: "SIGKILL" });
    const calls = runtime.calls();
    const forward = await runScript(script, ["apply", "--yes"], options);
    expect(forward).toMatchObject({ code: 6 });
    expect(forward.text).toContain("the rollback was interrupted");
    expect((await runScript(script, ["status"], options)).text).toContain("the rollback was interrupted");
    expect(await runScript(script, ["undo", "--yes"], options)).toMatchObject({ code: 0 });
    expect(effects(runtime.calls())).toEqual(effects(calls));
    expect(snapshotTree(root)).toEqual(before);
  });

  it("use admin.conf for the health check of an API server that rejects anonymous requests", async () => {
    const { plan, options } = await node({ anonymous: 401 });
    const script = renderScript(plan, { lang: "en" });
    expect(await runScript(script, ["apply", "--yes"], options)).toMatchObject({ code: 0 });
  });

  it("restart the kubelet, and move no manifest, where kubelets of 1.22 and 1.23 lose the pod", async () => {
    const one = await node();
    writeSystemctl(one);
    const path = join(one.root, "etc/kubernetes/manifests/kube-apiserver.yaml");
    writeFileSync(path, readFileSync(path, "utf8").replace(/(image: .*):v[\d.]+/, "$1:v1.23.17"));
    const plan = withRestart(await planFor(one.root, { names: ["apiserver"] }), one.runtime.port);
    const script = withText(renderScript(plan, { lang: "en" }), "wait_for 60 successor ||", "false ||");
    const moving = withText(script, '  tell "$t_manifest" "$process"\n', "  exit 99\n");
    const applied = await runScript(moving, ["apply", "--yes"], one.options);
    expect(applied, applied.text).toMatchObject({ code: 0 });
    expect(effects(one.runtime.calls())).toContain("systemctl restart kubelet");
  });

  it("restores a manifest that was moved away when it was killed", { timeout: 900_000 }, async () => {
    const { root, plan, options } = await node();
    const script = renderScript(plan, { lang: "en" });
    const place = `  wait_for 60 is_gone\n`;
    const dying = withText(
      withText(script, "wait_for 60 successor ||", "false ||"),
      place,
      "  kill -KILL $$\n",
    );
    const manifests = join(root, "etc/kubernetes/manifests");
    const before = readFileSync(join(manifests, "kube-apiserver.yaml"), "utf8");
    expect(await runScript(dying, ["apply", "--yes"], options)).toMatchObject({ signal: "SIGKILL" });
    expect(existsSync(join(manifests, "kube-apiserver.yaml"))).toBe(false);
    expect(existsSync(workOf(root))).toBe(true);
    expect(await runScript(script, ["apply", "--yes"], options)).toMatchObject({ code: 0 });
    expect(readFileSync(join(manifests, "kube-apiserver.yaml"), "utf8")).toBe(before);
    expect(existsSync(join(manifests, ".perennial-held-kube-apiserver.yaml"))).toBe(false);
  });
});
