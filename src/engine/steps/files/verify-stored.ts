// Step kind `prove`: rereads every written object and verifies the stored set as a whole.
import { listEmbeddedAuthorities } from "../../../core/codec/content.ts";
import { AppError } from "../../../core/model/errors.ts";
import { memoize } from "../../../core/model/memoize.ts";
import { parseAddress } from "../../../core/model/parse-address.ts";
import type { Plan, VerifyStoredStep } from "../../../core/model/plan/plan.ts";
import { foreignText } from "../../../core/model/reason.ts";
import { sha256Hex } from "../../../core/pki/fingerprints.ts";
import {
  installSteps,
  issueSteps,
  objectsOfTemplate,
  planOfNode,
  planUpTo,
  stageSteps,
  takeSteps,
  withoutUnusedReuse,
} from "../../../core/plan/common/steps.ts";
import { verifySet } from "../../../core/plan/common/verify-set.ts";
import type { RunView } from "../../journal/derive-run.ts";
import type { EnginePorts } from "../../ports/engine-ports.ts";
import { mapInParallel } from "../../run/batches.ts";
import { checkSignal, nodeOf, currentRunView, type RunContext } from "../../run/run-context.ts";
import { nothingToUndo, type StepHandler } from "../step-handler.ts";
import { revisionOf } from "./revision.ts";

export const verifyStoredHandler: StepHandler<VerifyStoredStep> = {
  changesLive: false,
  apply: verifyAll,
  recover: verifyRemaining,
  prepareUndo: nothingToUndo,
};

/** Skips the verification if it is already recorded, because the kubelet may have rotated its own file since then. */
async function verifyRemaining(context: RunContext, steps: readonly VerifyStoredStep[]): Promise<void> {
  const view = currentRunView(context);
  const isVerified = ({ id }: VerifyStoredStep): boolean => (view.steps.get(id)?.proof ?? null) !== null;
  if (!steps.every(isVerified)) return verifyAll(context, steps);
  for (const step of steps) context.emit({ type: "step-done", phase: "prove", step, changed: false });
}

async function verifyAll(context: RunContext, steps: readonly VerifyStoredStep[]): Promise<void> {
  const { ports, journal, emit: tell } = context;
  checkSignal(context);
  await ports.failpoints.hit("run.before-prove");
  const view = currentRunView(context);
  // Other nodes, and deferred swaps on this node, may not have reached this point yet.
  const plan = planUpTo(context.plan, steps[0]?.id ?? "");
  const nodes = [...new Set(steps.map(({ id }) => nodeOf(context, id)))];
  await mapInParallel(nodes, (node) =>
    verifyLive(context.ports, withoutUnusedReuse(planOfNode(plan, node)), view),
  );
  // Use one write, so that a crash leaves all of these entries or none.
  await journal.append(
    ...steps.map((step) => ({ type: "proof", step: step.id, sha256: verifiedHash(view, step) }) as const),
  );
  for (const step of steps) {
    await ports.failpoints.hit("run.after-prove");
    const issued = view.issued.get(step.slot);
    if (issued) tell({ type: "proved", name: context.plan.nodes ? step.slot : step.name, issued });
    tell({ type: "step-done", phase: "prove", step, changed: false });
  }
}

async function verifyLive({ store }: EnginePorts, plan: Plan, view: RunView): Promise<void> {
  const addresses = [...objectsToVerify(plan)];
  const observations = await mapInParallel(addresses, (address) => store.read(parseAddress(address)));
  const objects = new Map<string, Uint8Array>();
  for (const [index, observation] of observations.entries())
    if (observation.state === "present") objects.set(addresses[index] ?? "", observation.bytes);
  try {
    for (const [index, observation] of observations.entries())
      expectStaged(view, addresses[index] ?? "", revisionOf(observation));
    verifySet({ plan, objects, issued: view.issued });
  } finally {
    for (const bytes of objects.values()) bytes.fill(0);
  }
}

function expectStaged({ staged }: RunView, address: string, found: string): void {
  const expected = staged.get(address)?.sha256;
  if (expected !== undefined && found !== expected)
    throw new AppError("store-mismatch", { address, expected: foreignText(expected), found });
}

/** Returns the hash of the slot's issued certificate. A copy has none, and gets the hash of the whole staged set. */
function verifiedHash(view: RunView, { slot }: VerifyStoredStep): string {
  return view.issued.get(slot)?.certificateSha256 ?? hashStaged(view.staged).sha256;
}

const hashStaged = memoize((staged: RunView["staged"]) => {
  const hashes = [...staged.values()].map(({ object, sha256 }) => `${sha256}  ${object}\n`).toSorted();
  return { sha256: sha256Hex(new TextEncoder().encode(hashes.join(""))) };
});

/** Returns the written objects and those needed to verify them. CA keys are not needed. */
function objectsToVerify(plan: Plan): ReadonlySet<string> {
  const readWith = [...issueSteps(plan), ...installSteps(plan)].flatMap(
    ({ authorityCertificate, template }) => {
      const key = template.form === "pem" ? template.key : null;
      return key === null ? [authorityCertificate] : [authorityCertificate, key];
    },
  );
  const taken = takeSteps(plan).flatMap(({ template }) => objectsOfTemplate(template));
  const embedded = stageSteps(plan).flatMap(({ content }) => listEmbeddedAuthorities(content));
  return new Set([...stageSteps(plan).map(({ object }) => object), ...readWith, ...taken, ...embedded]);
}
