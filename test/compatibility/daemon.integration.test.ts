// Clients of the HTTP API of a release, and its configuration and profile files, still work.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { parseCluster } from "../../src/app/target/cluster-files.ts";
import { parseWebConfig } from "../../src/daemon/http/web-config.ts";
import { parseNotifyConfig } from "../../src/daemon/notify/config.ts";
import { runCli } from "../support/cli.ts";
import { connectToDaemon } from "../support/daemon-client.ts";
import { startServe } from "../support/serve.ts";
import { readConfiguration } from "./configuration.ts";
import { recordHttpSurface } from "./http-surface.ts";
import { brokenPromises } from "./surface.ts";
import { releasesSince, surfaceIn, unpackRelease } from "./unpack-released.ts";

const releases = releasesSince("4b34227");

it.each(releases)("accepts every configuration key and profile file of %s", async (release) => {
  const directory = join(unpackRelease(release, "configuration"), "configuration");
  const readers = { cluster: parseCluster, web: parseWebConfig, notify: parseNotifyConfig };
  const names = readdirSync(directory);
  expect(names.length).toBeGreaterThanOrEqual(5);
  for (const name of names.filter((one) => !one.startsWith("profile-")))
    expect(() => readConfiguration(join(directory, name), readers), name).not.toThrow();
  for (const name of names.filter((one) => one.startsWith("profile-")))
    expect(await runCli(["profile", "lint", join(directory, name)]), name).toMatchObject({ code: 0 });
});

// The fixtures have equivalent clusters, so one daemon is compared with all of them.
it("keeps the HTTP routes, status codes, JSON fields and metrics of every release", async () => {
  const directories = releases.map((release) => join(unpackRelease(release, "http"), "http"));
  const { address } = await startServe(join(directories[0]!, "clusters"));
  const now = await recordHttpSurface(await connectToDaemon(`http://${address}`));
  expect(directories.map((directory) => brokenPromises(surfaceIn(directory), now))).toEqual(
    releases.map(() => []),
  );
});
