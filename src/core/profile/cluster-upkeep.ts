// The section `upkeep` of a cluster file: how `perennial serve` renews the cluster.
import { defaultRenewalPolicy, type RenewalPolicy, type WeeklyWindow } from "../model/renewal-policy.ts";
import type { YamlMap, YamlNode } from "../kubeconfig/yaml-tree.ts";
import { type ClusterReader, keyAt } from "./cluster-reader.ts";

const upkeepKeys = ["renew", "authorities", "before", "windows", "afterCrash"];
const windowKeys = ["days", "from", "to", "zone"];
/** In the order of JavaScript's days. */
const weekdays = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];

export function readUpkeep(root: YamlMap, reader: ClusterReader): RenewalPolicy {
  const at = "upkeep";
  const map = reader.mapAt(root, at, "");
  if (map === null) return defaultRenewalPolicy;
  reader.known(map, at, upkeepKeys);
  const names = reader.list(map, "authorities", at);
  const windows = reader.list(map, "windows", at);
  return {
    leaves: reader.oneOf(map, "renew", at, ["ask", "alone"]) === "alone" ? "alone" : "ask",
    authorities: names.flatMap((item, index) => reader.scalar(item, `${at}.authorities[${index}]`) ?? []),
    before: readBefore(map, at, reader),
    windows: windows.flatMap((item, index) => readWindow(item, `${at}.windows[${index}]`, reader)),
    afterCrash: reader.oneOf(map, "afterCrash", at, ["wait", "resume"]) === "resume" ? "resume" : "wait",
  };
}

const unitMs: Readonly<Record<string, number>> = { h: 3_600_000, d: 86_400_000, w: 604_800_000 };

function readBefore(map: YamlMap, at: string, reader: ClusterReader): RenewalPolicy["before"] {
  const text = reader.text(map, "before", at);
  if (text === null) return defaultRenewalPolicy.before;
  const [, count = "", unit = ""] = /^([1-9]\d{0,4})([hdw%])$/.exec(text) ?? [];
  const number = Number(count);
  if (count !== "" && unit !== "%") return { ms: number * (unitMs[unit] ?? 0) };
  if (unit === "%" && number < 100) return { share: number / 100 };
  const node = map.entries.get("before") ?? map;
  reader.fault(node, keyAt(at, "before"), "not-of-form", { value: text, detail: "30d, 12h, 25%" });
  return defaultRenewalPolicy.before;
}

function readWindow(item: YamlNode, at: string, reader: ClusterReader): readonly WeeklyWindow[] {
  const map = reader.map(item, at);
  if (map === null) return [];
  reader.known(map, at, windowKeys);
  const days = reader.list(map, "days", at).flatMap((day, index) => {
    const text = reader.scalar(day, `${at}.days[${index}]`);
    const number = weekdays.indexOf(text ?? "");
    if (text !== null && number < 0)
      reader.fault(day, `${at}.days[${index}]`, "not-one-of", { value: text, detail: weekdays.join(", ") });
    return number < 0 ? [] : [number];
  });
  const [from, to] = [readTime(map, "from", at, reader), readTime(map, "to", at, reader)];
  const zone = reader.text(map, "zone", at);
  if (zone !== null && !isZone(zone))
    reader.fault(map.entries.get("zone") ?? map, keyAt(at, "zone"), "not-of-form", {
      value: zone,
      detail: "Asia/Shanghai, Europe/Berlin, UTC",
    });
  if (from === null || to === null) return [];
  return [{ days: days.length === 0 ? weekdays.map((_, index) => index) : days, from, to, zone }];
}

/** Minutes since midnight. */
function readTime(map: YamlMap, key: string, at: string, reader: ClusterReader): number | null {
  const text = reader.text(map, key, at, { required: true });
  if (text === null) return null;
  const [, hours, minutes] = /^([01]?\d|2[0-3]):([0-5]\d)$/.exec(text) ?? [];
  if (hours !== undefined && minutes !== undefined) return Number(hours) * 60 + Number(minutes);
  const node = map.entries.get(key) ?? map;
  reader.fault(node, keyAt(at, key), "not-of-form", { value: text, detail: "02:00, 23:30" });
  return null;
}

function isZone(zone: string): boolean {
  try {
    return new Intl.DateTimeFormat("en", { timeZone: zone }).resolvedOptions().timeZone !== "";
  } catch {
    return false;
  }
}
