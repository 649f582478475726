// The common interface of the drivers for static pods, systemd units, plain processes and user-defined commands.
import type { Startability } from "../../core/model/cluster/live.ts";
import type {
  ProcessQueryOptions,
  ProcessInstance,
  ProcessObservation,
  ReviveOptions,
  StopOptions,
} from "../../engine/ports/node-processes.ts";

export type ConsumerObservation = Omit<ProcessObservation, "consumer">;

/**
 * Finds, stops and starts one program that loads certificates. The methods behave like those of `NodeProcesses`
 * (engine/ports/node-processes.ts).
 */
export interface ConsumerDriver {
  observe(options?: ProcessQueryOptions): Promise<ConsumerObservation>;
  stop(options: StopOptions): Promise<readonly string[]>;
  revive(options: ReviveOptions): Promise<void>;
  startability(): Promise<Startability>;
  /** Records how to start the process again, before another driver stops it. Throws `process-not-stopped` if that fails. */
  remember?(): Promise<void>;
}

export function newestFirst(instances: readonly ProcessInstance[]): readonly ProcessInstance[] {
  return [...instances].sort((a, b) => (b.startedAt ?? 0) - (a.startedAt ?? 0));
}
