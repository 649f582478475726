// Reads listening ports, local addresses and process start times from /proc and the network interfaces, without connecting to
// anything.
import { readFileSync, readdirSync } from "node:fs";
import { hostname, networkInterfaces } from "node:os";
import { basename, join } from "node:path";
import { tlsComponents } from "../../../core/checks/nodes/consumers.ts";
import { parseBootTime } from "../../system/boot-time.ts";
import { errnoOf } from "../../system/errno.ts";
import { parseStat } from "../../system/processes.ts";

/** USER_HZ, the tick rate that the kernel reports to user space regardless of its internal rate. */
const ticksPerSecond = 100;
/** TCP_LISTEN of the kernel's tcp_states.h. */
const listen = "0A";

/** Returns the listening TCP ports, or null if /proc cannot be read. */
export function listeningPorts(proc = "/proc"): ReadonlySet<number> | null {
  const tables = ["net/tcp", "net/tcp6"].map((name) => textAt(join(proc, name)));
  if (tables.every((text) => text === null)) return null;
  const rows = tables.flatMap((text) => (text ?? "").split("\n").slice(1));
  const ports = rows.flatMap((row) => {
    const [, local = "", , state] = row.trim().split(/\s+/);
    return state === listen ? [Number.parseInt(local.slice(local.lastIndexOf(":") + 1), 16)] : [];
  });
  return new Set(ports);
}

export function ownAddresses(): ReadonlySet<string> {
  const all = Object.values(networkInterfaces()).flatMap((one) => one ?? []);
  return new Set(["localhost", "127.0.0.1", "::1", hostname(), ...all.map(({ address }) => address)]);
}

/**
 * Returns the start time of each control-plane process on this machine, in milliseconds since the epoch. Omits a component that
 * has several running processes, because some of them may belong to another control plane.
 */
export function componentStarts(proc = "/proc"): ReadonlyMap<string, number> {
  const [, seconds = ""] = /^btime (\d+)$/m.exec(textAt(join(proc, "stat")) ?? "") ?? [];
  const bootAt = parseBootTime(`${seconds} ${Date.now() / 1000} ${textAt(join(proc, "uptime")) ?? ""}`);
  if (bootAt === null) return new Map();
  const found = pidsIn(proc).flatMap((pid) => {
    const name = basename((textAt(join(proc, pid, "cmdline")) ?? "").split("\0")[0] ?? "");
    if (!tlsComponents.includes(name)) return [];
    const stat = parseStat(textAt(join(proc, pid, "stat")) ?? "");
    if (stat === null || stat.isZombie) return [];
    const at = bootAt + (Number(stat.start) * 1000) / ticksPerSecond;
    return [[name, at] as const];
  });
  return new Map(found.filter(([name]) => found.filter(([other]) => other === name).length === 1));
}

function pidsIn(proc: string): readonly string[] {
  try {
    return readdirSync(proc).filter((entry) => /^\d+$/.test(entry));
  } catch (error) {
    if (errnoOf(error) === null) throw error;
    return [];
  }
}

/** Reads a text file, or returns null if it is missing or unreadable. */
function textAt(path: string): string | null {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    if (errnoOf(error) === null) throw error;
    return null;
  }
}
