// What this machine itself knows of the time beside its clock: when it was started, and what its hardware clock says.
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { uptime } from "node:os";
import { orNull } from "../shared/files/directory-handles.ts";

export interface MachineStart {
  /** By the clock as it is, ms. */
  readonly at: number;
  /** By the clock as it was: the kernel makes /dev anew at every start. null when that cannot be seen. */
  readonly seenAt: number | null;
}

const devices = "/dev";

export function machineStart(now: number): MachineStart {
  const times = orNull(() => readdirSync(devices).map((name) => timeOf(`${devices}/${name}`))) ?? [];
  const seenAt = Math.min(...times);
  return { at: now - uptime() * 1000, seenAt: Number.isFinite(seenAt) ? seenAt : null };
}

/** Disks and terminals come and go; none is older than the start. */
function timeOf(path: string): number {
  return orNull(() => statSync(path).mtimeMs) ?? Number.POSITIVE_INFINITY;
}

export const hardwareClockPath = "/sys/class/rtc/rtc0/since_epoch";

/** ms; null on machines without one. */
export function hardwareClock(): number | null {
  const text = orNull(() => readFileSync(hardwareClockPath, "latin1")) ?? "";
  const seconds = Number.parseInt(text, 10);
  return Number.isNaN(seconds) ? null : seconds * 1000;
}

/** systemd-timesyncd makes it once a time server has answered. */
export function isClockSynchronized(): boolean {
  return existsSync("/run/systemd/timesync/synchronized");
}
