// The lines about the objects and workloads that a stage in the API has left as they are.
import { expect, it } from "vitest";
import type { Survey } from "../../src/core/model/plan/stage.ts";
import { en } from "../../src/report/catalog/en.ts";
import { withoutRun } from "../../src/report/catalog/stages/advice.ts";
import { remainingLines } from "../../src/report/text/plans/stage-text.ts";

const at = Date.UTC(2026, 0, 2);
const notAfter = Date.UTC(2026, 0, 1);

function linesOf(found: Partial<Survey>): readonly string[] {
  const survey: Survey = {
    stage: "copies",
    isReached: true,
    copies: [],
    workloads: [],
    unchecked: [],
    ...found,
  };
  return remainingLines([withoutRun(survey)], { lang: "en", at, targetArgs: [] });
}

it("reports the expiry date of a workload's certificate, and does not claim that the workload fails", () => {
  const workload = { namespace: "a", kind: "deployment", name: "web", hasEmptyDir: false } as const;
  const stale = { workload, loads: [], holdsOldCa: true, hasOldLoopback: false, failsAt: notAfter };
  expect(linesOf({ workloads: [{ ...stale, verdict: "not-selected" }] })[1]).toBe(
    `  - deployment/a/web: ${en.stages.holdsOldCa}; ${en.stages.failsAt(notAfter, Infinity)}`,
  );
});

it("ends with a disruptive restart only if it is urgent", () => {
  const workload = { namespace: "a", kind: "deployment", name: "web", hasEmptyDir: true } as const;
  const stale = {
    workload,
    loads: [],
    holdsOldCa: true,
    hasOldLoopback: false,
    verdict: "needs-naming",
  } as const;
  const lastLine = (...times: readonly (number | null)[]) =>
    linesOf({ workloads: times.map((failsAt) => ({ ...stale, failsAt })) }).at(-1);
  const later = Date.UTC(2030, 0, 1);

  expect(lastLine(Date.UTC(2035, 0, 1), later)).toBe(en.stages.restartCanWait(later));
  for (const urgent of [notAfter, at + 3_600_000, null])
    expect(lastLine(later, urgent)).toContain("renew --restart");
});

it("warns about the downtime of a workload", () => {
  const workload = {
    namespace: "a",
    kind: "deployment",
    name: "web",
    hasEmptyDir: false,
    hasDowntime: true,
  } as const;
  const stale = { workload, loads: [], holdsOldCa: true, hasOldLoopback: false, failsAt: null };
  expect(linesOf({ workloads: [{ ...stale, verdict: "not-selected" }] })[1]).toContain(en.stages.hasDowntime);
});

it("gives the commands that recreate and update an immutable object", () => {
  const object = { group: "", version: "v1", resource: "secrets", namespace: "a", name: "b" };
  const copy = { object, uid: "", sources: ["ca"], notAfter, hasKey: false, owner: null };
  expect(linesOf({ copies: [{ ...copy, verdict: "immutable" }] }).slice(-2)).toEqual([
    expect.stringMatching(
      / --dry-run=server .*mktemp .* && kubectl -n a get secrets\/b -o json .* kubectl replace --force -f -$/,
    ),
    expect.stringMatching(/: perennial renew --copy secrets\/a\/b$/),
  ]);
});
