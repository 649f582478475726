// Generates keys for expired certificates in advance, while probes time out and the operator reads the plan. The keys stay in
// memory, and are discarded unless a step requests them.
import { attempt, isAppError } from "../../core/model/errors.ts";
import type { RenewRequest } from "../../core/model/plan.ts";
import { formatKeySpec, type KeySpec, readKeySpec, type PrivateKey } from "../../core/pki/keys.ts";
import { keepsKey } from "../../core/plan/preserved-properties.ts";
import { type Facts, isSlotExpired } from "../../core/policy/facts.ts";
import { threadPoolKeyGenerator } from "../../drivers/shared/system-ports.ts";
import type { KeyGenerator } from "../../engine/ports/environment.ts";
import { isIssued } from "../../core/model/inventory.ts";

export interface KeyPregenerator extends KeyGenerator {
  /** Starts generating the keys that a renewal of this node will probably need. */
  expect(facts: Facts, request: RenewRequest): void;
  /** Cancels key generation that has not started yet, so that a command that applies no plan exits promptly. */
  close(): void;
}

const maxConcurrency = 2;

export function createKeyPregenerator(generator: KeyGenerator = threadPoolKeyGenerator()): KeyPregenerator {
  const wanted: KeySpec[] = [];
  const started = new Map<string, Promise<PrivateKey>[]>();
  let activeWorkers = 0;
  async function runWorker(): Promise<void> {
    activeWorkers += 1;
    for (let spec = wanted.shift(); spec; spec = wanted.shift()) {
      const [name, key] = [formatKeySpec(spec), generator.generate(spec)];
      started.set(name, [...(started.get(name) ?? []), key]);
      // A failure is reported by the step that takes the key.
      await Promise.allSettled([key]);
    }
    activeWorkers -= 1;
  }
  const close = (): void => void wanted.splice(0);
  return {
    expect(facts, request) {
      wanted.push(...likelyKeys(facts, request));
      for (let free = maxConcurrency - activeWorkers; free > 0; free -= 1) void runWorker();
    },
    generate(spec) {
      close();
      return started.get(formatKeySpec(spec))?.shift() ?? generator.generate(spec);
    },
    close,
  };
}

/**
 * Returns the keys worth pregenerating: only RSA-2048. EC keys are fast, and an unused larger key would delay exit by seconds.
 */
function likelyKeys(facts: Facts, request: RenewRequest): readonly KeySpec[] {
  if (request.names.length > 0 || request.keyAlgorithm !== null) return [];
  return [...facts.slots.values()].flatMap(({ slot, certificate }) => {
    const isOurs = isIssued(slot);
    if (
      !isOurs ||
      certificate.state !== "present" ||
      keepsKey(slot, request) ||
      !isSlotExpired(facts, slot.id)
    )
      return [];
    const spec = attempt(() => readKeySpec(certificate.value.leaf.spkiDer));
    return !isAppError(spec) && formatKeySpec(spec) === "RSA-2048" ? [spec] : [];
  });
}
