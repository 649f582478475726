// Generates keys in advance, while nodes are read, the operator reads the plan, or an earlier stage restarts processes. The keys
// stay in memory, and are discarded unless a step requests them.
import { type Facts, isSlotExpired, type SlotFacts } from "../../core/checks/facts.ts";
import { attempt, isAppError } from "../../core/model/errors.ts";
import { isIssued } from "../../core/model/pki/inventory.ts";
import type { Plan, RenewRequest } from "../../core/model/plan/plan.ts";
import { formatKeySpec, parseKeySpec, type PrivateKey, readKeySpec } from "../../core/pki/keys.ts";
import { omitDeferredPhases } from "../../core/plan/common/defer-certificates.ts";
import { keepsKey } from "../../core/plan/common/preserved-properties.ts";
import { issueSteps } from "../../core/plan/common/steps.ts";
import { withKeyProgress } from "../../drivers/system/key-progress.ts";
import { threadPoolKeyGenerator } from "../../drivers/system/system-ports.ts";
import type { KeyGenerator } from "../../engine/ports/environment.ts";

export interface KeyPregenerator extends KeyGenerator {
  /** Starts generating the keys that a renewal of this node will probably need. */
  expect(facts: Facts, request: RenewRequest): void;
  /** Starts generating a new key for each of these certificates. */
  expectSlots(slots: readonly SlotFacts[]): void;
  /** Replaces the estimates with the keys that a plan needs. */
  expectPlan(plan: Plan): void;
  /** Cancels key generation that has not started yet, so that a command that applies no plan exits promptly. */
  close(): void;
}

/** The only kind worth pregenerating. EC keys are fast, and an unused larger key would delay the exit by seconds. */
const algorithm = "RSA-2048";
const maxConcurrency = 2;

export function createKeyPregenerator(generator: KeyGenerator = threadPoolKeyGenerator()): KeyPregenerator {
  const started: Promise<PrivateKey>[] = [];
  let wanted = 0;
  let activeWorkers = 0;
  async function runWorker(): Promise<void> {
    activeWorkers += 1;
    while (wanted > 0) {
      wanted -= 1;
      const key = generator.generate(parseKeySpec(algorithm));
      started.push(key);
      // A failure is reported by the step that takes the key.
      await Promise.allSettled([key]);
    }
    activeWorkers -= 1;
  }
  function setWanted(count: number): void {
    wanted = Math.max(0, count);
    for (let free = maxConcurrency - activeWorkers; free > 0; free -= 1) void runWorker();
  }
  const expectSlots = (slots: readonly SlotFacts[]): void =>
    setWanted(wanted + slots.filter(usesAlgorithm).length);
  return withKeyProgress<KeyPregenerator>({
    expect: (facts, request) => expectSlots(listLikelyRenewed(facts, request)),
    expectSlots,
    expectPlan(plan) {
      const steps = issueSteps(omitDeferredPhases(plan)).filter(
        ({ key, sameAs }) => key.mode === "generate" && key.algorithm === algorithm && sameAs === undefined,
      );
      setWanted(plan.refusals.length > 0 ? 0 : steps.length - started.length);
    },
    generate(spec) {
      if (formatKeySpec(spec) !== algorithm) return generator.generate(spec);
      if (started.length === 0) wanted = Math.max(0, wanted - 1);
      return started.shift() ?? generator.generate(spec);
    },
    close: () => setWanted(0),
  });
}

function listLikelyRenewed(facts: Facts, request: RenewRequest): readonly SlotFacts[] {
  if (request.names.length > 0 || request.keyAlgorithm !== null) return [];
  return [...facts.slots.values()].filter(
    ({ slot }) =>
      isIssued(slot) && !keepsKey(slot, request) && (request.all || isSlotExpired(facts, slot.id)),
  );
}

function usesAlgorithm({ certificate }: SlotFacts): boolean {
  if (certificate.state !== "present") return false;
  const spec = attempt(() => readKeySpec(certificate.value.leaf.spkiDer));
  return !isAppError(spec) && formatKeySpec(spec) === algorithm;
}
