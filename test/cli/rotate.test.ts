// The command line of `rotate`, and of `resume` and `rollback` during a rotation. The stages are replaced with fakes, because
// they need a running cluster.
import { createHash, X509Certificate } from "node:crypto";
import { mkdtempSync, readFileSync, statSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeAll, describe, expect, it, vi } from "vitest";
import * as rollBack from "../../src/app/rotate/roll-back.ts";
import * as rotate from "../../src/app/rotate/rotate.ts";
import * as status from "../../src/app/rotate/status.ts";
import type { RunResult } from "../../src/app/run/apply.ts";
import * as runs from "../../src/app/run/runs.ts";
import { AppError } from "../../src/core/model/errors.ts";
import type { RotationRecord, RotationStage, RotationStatus } from "../../src/core/model/key-rotation.ts";
import type { Plan } from "../../src/core/model/plan.ts";
import type { RunRecord } from "../../src/core/model/run-record.ts";
import { closeSession, openNode } from "../../src/app/session/session.ts";
import { renderError } from "../../src/report/error-text.ts";
import { rotationRefusalSamples } from "../report/rotation-samples.ts";
import { type CliOptions, runCli } from "../support/cli.ts";
import { choice, controlPlane, pki } from "../support/control-plane.ts";

let root: string;
let record: RotationRecord;
let renewal: RunRecord;

beforeAll(async () => {
  root = await controlPlane();
  const pem = (name: string): string => readFileSync(pki(root, name), "utf8");
  const keys = [{ name: "ca", oldPem: pem("front-proxy-ca.crt"), newPem: pem("ca.crt") }] as const;
  record = { format: "perennial/rotation/v1", id: "r1", startedAt: 0, keys };
  expect((await cli(["renew", "apiserver", "--yes"])).code).toBe(0);
  const options = {
    environment: {},
    allowLinksTo: [],
    live: null,
    stateDirectory: null,
    isMachineClock: true,
  };
  const session = openNode(root, { ...options, choice });
  renewal = await runs.readRunRecord(session, "last");
  await closeSession(session);
});

afterEach(() => void vi.restoreAllMocks());

function cli(args: readonly string[], options?: CliOptions): ReturnType<typeof runCli> {
  return runCli([...args, "--root", root], options);
}

function lastLine(text: string): string {
  return text.trimEnd().split("\n").at(-1) ?? "";
}

function planFor(stage: RotationStage): Plan {
  return { ...renewal.plan, rotation: { id: "r1", stage, keys: ["ca"] } };
}

function paused(overrides: Partial<RotationStatus> = {}): RotationStatus {
  return {
    record,
    next: "distrust",
    isPaused: true,
    dependants: [],
    blindSpots: [{ code: "outside-kubeconfigs" }],
    ...overrides,
  };
}

/** Replaces `startRotation`. The returned function is called when the first stage would run. */
function fakeStart(runStage: () => void = () => {}) {
  const firstStage = vi.fn<() => void>(runStage);
  vi.spyOn(rotate, "startRotation").mockImplementation(async (_, { revokesNow }, options) => {
    const started = revokesNow ? ({ ...record, revokesNow } as const) : record;
    const workloads = { restarted: ["deployment/kube-system/coredns"], notSelected: ["deployment/shop/web"] };
    await options.approve({
      record: started,
      stages: ["trust"],
      plan: planFor("trust"),
      ...workloads,
      isOutage: false,
    });
    options.onEvent({ type: "stage-started", stage: "trust" });
    firstStage();
    return { outcome: "paused", status: paused({ record: started }) };
  });
  return firstStage;
}

describe("rotate", () => {
  it.each([
    [["kubelet"], "unknown key kubelet"],
    [["sa", "--revoke-now"], "includes ca"],
    [["ca", "--new-ca-cert", "a"], "together"],
    [["all", "--new-ca-cert", "a", "--new-ca-key", "b"], "exactly one CA"],
    [["sa", "--new-ca-cert", "a", "--new-ca-key", "b"], "exactly one CA"],
    [["ca", "--restart", "web"], "--restart"],
    [["finish", "--revoke-now"], "--revoke-now"],
    [["status", "--restart-workloads"], "--restart-workloads"],
  ])("rejects %j", async (args, message) => {
    const { code, err } = await cli(["rotate", ...args]);
    expect(err).toContain(message);
    expect(code).toBe(2);
  });

  it.each([
    ["with --dry-run", ["--dry-run", "--yes"], {}, 0],
    ["without a terminal", [], {}, 2],
    ["if the operator declines", [], { answer: "no" }, 4],
  ])("prints the preview and runs no stage %s", async (_, args, options, exitCode) => {
    const firstStage = fakeStart();
    const { code, out } = await cli(["rotate", "ca", ...args], options);
    expect(out).toContain("deployment/shop/web");
    expect(code).toBe(exitCode);
    expect(firstStage).not.toHaveBeenCalled();
  });

  it("does not continue an open rotation with --dry-run", async () => {
    fakeStart();
    vi.spyOn(status, "readRotationStatus").mockResolvedValue(paused());
    expect((await cli(["rotate", "ca", "--dry-run"])).out).toContain("is paused");
    expect(rotate.startRotation).not.toHaveBeenCalled();
  });

  it("prints the join hash of the new CA at the pause, and the next command last", async () => {
    fakeStart();
    const spki = new X509Certificate(readFileSync(pki(root, "ca.crt"))).publicKey.export({
      type: "spki",
      format: "der",
    });
    const { code, out } = await cli(["rotate", "ca"], { answer: "yes" });
    expect(out).toContain(`sha256:${createHash("sha256").update(spki).digest("hex")}`);
    expect(lastLine(out)).toContain(`: perennial rotate finish --root ${root}`);
    expect(code).toBe(0);
  });

  it.each(["en", "zh"] as const)("warns about --revoke-now before the prompt in %s", async (lang) => {
    fakeStart();
    const { out } = await cli(["rotate", "ca", "--revoke-now"], { answer: "no", lang });
    for (const term of ["kubeadm certs renew", "kubeadm upgrade", "rotate sa"]) expect(out).toContain(term);
  });

  it("prints one object per line with -o json", async () => {
    fakeStart();
    const { out } = await cli(["rotate", "ca", "--yes", "-o", "json"]);
    expect(
      out
        .trimEnd()
        .split("\n")
        .map((line): unknown => JSON.parse(line)),
    ).toMatchObject([
      { type: "rotation-preview", keys: ["ca"] },
      { type: "rotation-stage-started", stage: "trust" },
      { type: "rotation-result", outcome: "paused", nextStage: "distrust" },
    ]);
  });

  it("reports a signal between two runs as an unfinished rotation", async () => {
    const controller = new AbortController();
    fakeStart(() => {
      controller.abort("SIGINT");
      controller.signal.throwIfAborted();
    });
    const { code, err } = await cli(["rotate", "ca", "--yes"], { signal: controller.signal });
    expect(lastLine(err)).toMatch(/unfinished.*: perennial rotate ca --yes/);
    expect(code).toBe(6);
  });
});

describe("rotate status and finish", () => {
  it("reports that no rotation is open", async () => {
    expect(await cli(["rotate", "status"])).toEqual({ code: 0, out: "No key rotation is open.\n", err: "" });
    expect(JSON.parse((await cli(["rotate", "status", "-o", "json"])).out)).toEqual({ isOpen: false });
    expect((await cli(["rotate", "finish", "--yes"])).code).toBe(4);
  });

  it("lists dependants and blind spots", async () => {
    const dependants = [
      { kind: "workload", name: "deployment/shop/web", key: "ca", why: "trusts-only-old-ca" },
    ] as const;
    vi.spyOn(status, "readRotationStatus").mockResolvedValue(paused({ dependants }));
    const { out } = await cli(["rotate", "status"]);
    expect(out).toMatch(/deployment\/shop\/web +ca +trusts only the old CA/);
    expect(out).toContain("workstations");
    expect(lastLine(out)).toContain("perennial rotate finish --restart-workloads");
  });

  it("passes the options of finish on, although rotate declares them too", async () => {
    const spy = vi.spyOn(rotate, "continueRotation").mockResolvedValue({ outcome: "finished", record });
    const { out } = await cli([
      "rotate",
      "finish",
      "--ignore",
      "node/w1",
      "--ignore",
      "node/w2",
      "--no-snapshot",
    ]);
    expect(spy.mock.calls[0]?.[1]).toMatchObject({
      finishes: true,
      ignored: ["node/w1", "node/w2"],
      noSnapshot: true,
    });
    expect(out).toContain("contain the old private keys");
  });
});

describe("--kubeconfig-out", () => {
  const newPath = (): string => join(mkdtempSync(join(tmpdir(), "rotate-")), "admin.conf");

  it("copies admin.conf to a file that only its owner can read", async () => {
    const path = newPath();
    expect((await cli(["rotate", "status", "--kubeconfig-out", path])).code).toBe(0);
    expect(readFileSync(path, "utf8")).toBe(readFileSync(join(root, "etc/kubernetes/admin.conf"), "utf8"));
    expect(statSync(path).mode & 0o777).toBe(0o600);
  });

  it("rejects a dangling symlink and a missing directory before the rotation starts", async () => {
    fakeStart();
    const path = newPath();
    symlinkSync(`${path}.absent`, path);
    expect((await cli(["rotate", "ca", "--yes", "--kubeconfig-out", path])).err).toContain("already exists");
    expect((await cli(["rotate", "ca", "--yes", "--kubeconfig-out", `${path}.d/x`])).err).toContain(
      "admin.conf.d/x",
    );
    expect(rotate.startRotation).not.toHaveBeenCalled();
  });
});

describe("resume during a rotation", () => {
  function fakeResume(stage: RotationStage, outcome: RunResult["outcome"]) {
    const empty = { issued: [], changed: [], leftAlone: [], stages: [], restarted: null, down: null };
    const result = {
      ...empty,
      run: renewal.summary.run,
      outcome,
      error: null,
      rolledBack: outcome === "rolled-back",
    };
    vi.spyOn(runs, "resume").mockResolvedValue({ plan: planFor(stage), result });
    return vi.spyOn(rotate, "continueRotation").mockResolvedValue({ outcome: "paused", status: paused() });
  }

  it.each([
    ["signer", "abandoned", false, false],
    ["servers", "succeeded", false, false],
    ["distrust", "succeeded", false, true],
    ["distrust", "succeeded", true, false],
    ["close", "abandoned", true, true],
  ] as const)(
    "continues after %s %s (--revoke-now: %s, past the pause: %s)",
    async (stage, outcome, revokes, finishes) => {
      const spy = fakeResume(stage, outcome);
      vi.spyOn(status, "readRotationStatus").mockResolvedValue(
        paused(revokes ? { record: { ...record, revokesNow: true } } : {}),
      );
      expect((await cli(["resume", "--restart-workloads"])).code).toBe(0);
      expect(spy.mock.calls[0]?.[1]).toMatchObject({ finishes, restartsWorkloads: true });
    },
  );

  it("continues up to the pause if no run is unfinished", async () => {
    vi.spyOn(status, "hasOpenRotation").mockResolvedValue(true);
    const spy = vi
      .spyOn(rotate, "continueRotation")
      .mockResolvedValue({ outcome: "paused", status: paused() });
    expect(lastLine((await cli(["resume"])).out)).toContain("perennial rotate finish");
    expect(spy.mock.calls[0]?.[1]).toMatchObject({ finishes: false });
  });

  it("does not go forward after it has finished a rollback", async () => {
    const spy = fakeResume("clients", "rolled-back");
    expect(lastLine((await cli(["resume"])).out)).toContain(": perennial rollback --root");
    expect(spy).not.toHaveBeenCalled();
  });
});

describe("rollback of a rotation", () => {
  it("needs --trust-old-keys in addition to --yes", async () => {
    vi.spyOn(runs, "readRunRecord").mockResolvedValue({ ...renewal, plan: planFor("distrust") });
    vi.spyOn(rollBack, "rollBackRotation").mockImplementation((_, { keys }, { trustsOldKeys }) =>
      trustsOldKeys
        ? Promise.resolve({ outcome: "rolled-back", record })
        : Promise.reject(new AppError("rotation-refused", { why: "revoked", keys })),
    );
    const refused = await cli(["rollback", "--yes"]);
    expect(refused.code).toBe(4);
    expect(lastLine(refused.err)).toContain(`: perennial rollback --yes --root ${root} --trust-old-keys`);
    expect((await cli(["rollback", "--yes", "--trust-old-keys"])).out).toContain("Rolled back rotation r1");
  });
});

describe("rotation-refused", () => {
  it.each(rotationRefusalSamples("x\u001b[2J"))(
    "explains $why in both languages and ends with a command",
    (refusal) => {
      const error = new AppError("rotation-refused", refusal);
      const [en, zh] = [renderError(error, "en"), renderError(error, "zh")];
      expect(en.actions.at(-1)?.command).toMatch(/^perennial /);
      expect(zh.error).toMatch(/\p{Script=Han}/u);
      expect([en.error, zh.error, ...en.hint, ...zh.hint].join("")).not.toContain("\u001b");
    },
  );
});
