// An entry of the cluster directory that cannot be read is reported, and does not affect the other clusters.
import { execFileSync } from "node:child_process";
import { chmodSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { openClusterDirectory } from "../../src/daemon/cluster-directory.ts";
import { runCli } from "../support/cli.ts";
import { controlPlane } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { listNotifications } from "./fake-fleet.ts";
import { simulated } from "./simulated.ts";

function writeCluster(path: string, { root = "/mnt/m1", more = "" } = {}): void {
  writeFileSync(
    path,
    `apiVersion: perennial/v1\nkind: Cluster\nname: prod\nnodes: [{name: m1, root: ${root}}]\n${more}`,
  );
}

async function listErrors(directory: string): Promise<Record<string, string | null>> {
  const files = await openClusterDirectory(directory, []).list();
  return Object.fromEntries(files.map(({ id, error }) => [id, error?.en ?? null]));
}

it("shows a due cluster as invalid when the target of its link is removed, and logs and notifies that", async () => {
  const [directory, target] = [freshFolder(), join(freshFolder(), "target.yaml")];
  writeCluster(target);
  symlinkSync(target, join(directory, "edge-hz.yaml"));
  const daemon = await simulated(12, () => ({ source: openClusterDirectory(directory, []) }));
  const status = () => daemon.service.cluster("edge-hz", "en")?.row.status;
  expect(status()).toBe("due");
  rmSync(target);
  await daemon.clock.pass(10_000);
  await expect.poll(status).toBe("invalid");
  expect(daemon.logs).toContainEqual(
    expect.objectContaining({ event: "cluster-file-invalid", cluster: "edge-hz" }),
  );
  expect((await listNotifications(daemon)).map(({ row }) => row.en.status)).toEqual(["due", "invalid"]);
});

const withZone = (zone: string): string =>
  `renewalPolicy: {renew: auto, windows: [{from: "00:00", to: "23:59", zone: ${zone}}]}\n`;

it.each([
  [withZone("CST"), /line 5: renewalPolicy\.windows\[0\]\.zone: CST .*Asia\/Shanghai, America\/Chicago/],
  [withZone("bst").replace("renewalPolicy", "upkeep"), /Europe\/London/],
  [`validity: 12m\n${withZone("UTC")}`, /line 5: validity: 12m .*1y/],
])(
  "scans a cluster with an unsafe setting, and renews it only after a correction: %s",
  async (more, error) => {
    const directory = freshFolder();
    const path = join(directory, "edge-hz.yaml");
    writeCluster(path, { more });
    expect(await listErrors(directory)).toEqual({ "edge-hz": expect.stringMatching(error) });
    const daemon = await simulated(12, () => ({ source: openClusterDirectory(directory, []) }));
    const row = () => daemon.service.cluster("edge-hz", "en")?.row;
    const countRuns = async () => (await daemon.query("SELECT * FROM runs")).length;
    const scannedAt = row()?.readAt ?? Infinity;
    await daemon.clock.pass(40 * 60_000);
    await expect.poll(() => row()?.readAt).toBeGreaterThan(scannedAt);
    expect([row()?.status, await countRuns()]).toEqual(["invalid", 0]);
    expect((await listNotifications(daemon)).map((one) => one.row.en.status)).toEqual(["invalid"]);
    writeCluster(path, { more: withZone("Asia/Shanghai") });
    await expect
      .poll(async () => {
        await daemon.clock.pass(60_000);
        return countRuns();
      })
      .toBe(1);
  },
);

it.each(["UTC", "Asia/Calcutta", "PRC", "US/Central", "CET", "EST", "JST", "Etc/GMT-8"])(
  "accepts the time zone %s",
  async (zone) => {
    const directory = freshFolder();
    writeCluster(join(directory, "a.yaml"), { more: withZone(zone) });
    expect(await listErrors(directory)).toEqual({ a: null });
  },
);

it("reports a link into a directory that it may not read, and reads the other files", () => {
  const directory = freshFolder();
  const closed = join(directory, "closed");
  mkdirSync(closed);
  writeCluster(join(closed, "x.yaml"));
  writeCluster(join(directory, "z.yaml"));
  for (const name of ["x.yaml", "y.yml"]) symlinkSync(join(closed, "x.yaml"), join(directory, name));
  chmodSync(closed, 0o000);
  onTestFinished(() => chmodSync(closed, 0o700));
  const denied = expect.stringMatching(/EACCES|permission denied/i);
  expect(listErrorsWithoutRoot(directory)).toEqual({ x: denied, y: denied, z: null });
});

/**
 * Lists the errors without the right of root to read every file. Another user may be unable to read the checkout, so a new process
 * first loads all modules as root. In a shared worker, Node.js would search again for a package that another test has loaded.
 */
function listErrorsWithoutRoot(directory: string): unknown {
  for (const path of [directory, join(directory, "..")]) chmodSync(path, 0o755);
  const script = `
    const [source, directory] = process.argv.slice(1);
    const { openClusterDirectory } = await import(source);
    await openClusterDirectory(directory, []).list();
    if (process.geteuid() === 0) process.seteuid(65534);
    const files = await openClusterDirectory(directory, []).list();
    console.log(JSON.stringify(Object.fromEntries(files.map(({ id, error }) => [id, error?.en ?? null]))));`;
  const source = new URL("../../src/daemon/cluster-directory.ts", import.meta.url).href;
  const args = ["--input-type=module", "--eval", script, source, directory];
  return JSON.parse(execFileSync(process.execPath, args, { encoding: "utf8" }));
}

it("reports a FIFO, a directory and a loop of links, and reads the other files", async () => {
  const directory = freshFolder();
  execFileSync("mkfifo", [join(directory, "fifo.yaml"), join(directory, "ignored.yml")]);
  mkdirSync(join(directory, "directory.yaml"));
  symlinkSync("loop.yaml", join(directory, "loop.yaml"));
  writeCluster(join(directory, "prod.yaml"));
  expect(await listErrors(directory)).toEqual({
    directory: expect.stringContaining("not a regular file"),
    fifo: expect.stringContaining("not a regular file"),
    loop: expect.stringContaining("loop.yaml"),
    prod: null,
  });
});

it("reports a FIFO in `check -f DIRECTORY`, and checks the other files", async () => {
  const directory = freshFolder();
  execFileSync("mkfifo", [join(directory, "fifo.yaml")]);
  writeCluster(join(directory, "prod.yaml"), { root: await controlPlane() });
  const { code, out, err } = await runCli(["check", "-f", directory]);
  expect(code).not.toBe(0);
  expect(`${out}${err}`.replace(/\s+/g, " ")).toMatch(/fifo\.yaml.*not a regular file/);
  expect(out).toContain("prod");
});

it("changes the target of a cluster with its nodes, but not with its labels or its policy", async () => {
  const directory = freshFolder();
  const read = async (fields: Parameters<typeof writeCluster>[1]) => {
    writeCluster(join(directory, "prod.yaml"), fields);
    return (await openClusterDirectory(directory, []).list())[0];
  };
  const { target } = (await read({}))!;
  expect(await read({ more: "labels: {env: staging}\nupkeep: {renew: alone}\n" })).toMatchObject({
    target,
    labels: { env: "staging" },
    policy: { leaves: "alone" },
  });
  expect((await read({ root: "/mnt/other" }))?.target).not.toBe(target);
});
