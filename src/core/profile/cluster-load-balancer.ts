// Parses `loadBalancer` in cluster.yaml.
import * as v from "valibot";
import { type ConfigSchema, mapping, parsed, text } from "../config/config-schema.ts";
import { type DataProblem, isSet } from "../config/data-problem.ts";
import type { LoadBalancerSettings } from "../model/cluster/api-endpoint.ts";
import { tryParseDuration } from "../model/duration.ts";

const maxPauseSeconds = 3600;

/** Null if the section sets nothing. */
export const loadBalancer: ConfigSchema<LoadBalancerSettings | null> = v.pipe(
  mapping({
    pause: v.optional(parsed(tryParsePause, "not-a-duration", ["30s", "5m", "1h"])),
    removeBackend: v.optional(text),
    addBackend: v.optional(text),
  }),
  v.transform(({ pause: pauseSeconds = 0, removeBackend: remove, addBackend: add }) => {
    if (remove !== undefined && add !== undefined) return { pauseSeconds, commands: { remove, add } };
    return pauseSeconds > 0 ? { pauseSeconds } : null;
  }),
);

function tryParsePause(value: string): number | null {
  const seconds = tryParseDuration(value);
  return seconds !== null && seconds <= maxPauseSeconds ? seconds : null;
}

/** Rejects one command without the other. A run that only removes backends would empty the load balancer. */
export function findLoneBackendCommand(data: unknown): readonly DataProblem[] {
  const [missing, ...others] = ["removeBackend", "addBackend"].filter(
    (key) => !isSet(data, "loadBalancer", key),
  );
  return missing === undefined || others.length > 0
    ? []
    : [{ path: ["loadBalancer", missing], fault: "missing" }];
}
