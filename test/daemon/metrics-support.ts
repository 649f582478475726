// The set-up that metrics.test.ts and metrics.integration.test.ts share.
import { gunzipSync } from "node:zlib";
import { onTestFinished } from "vitest";
import { type Simulated, simulated } from "./simulated.ts";

export async function startSimulated(...args: Parameters<typeof simulated>): Promise<Simulated> {
  const daemon = await simulated(...args);
  onTestFinished(daemon.close);
  return daemon;
}

export function scrape({ service }: Simulated): string {
  return gunzipSync(service.metrics()).toString();
}
