// Three etcd members that do not reload their certificates, so each must be stopped. Covers the order, lost
// writes, a member or the tool dying midway, and a cluster of two members.
import { spawn } from "node:child_process";
import { chmodSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { compile } from "../../bench/compile.mjs";
import type { Load } from "../../bench/support/load-summary.ts";
import { en } from "../../src/report/catalog/en.ts";
import { anyText, anyValue, anyExcept, messagePattern } from "../support/catalog-patterns.ts";
import { FaultLab, masters } from "../support/fault-lab.ts";
import { needs } from "../support/prerequisites.ts";
import { isExhaustive } from "../support/release-tier.ts";

const lab = new FaultLab("members");
const long = { timeout: 900_000 };

const served = "etc/kubernetes/pki/etcd/server.crt";
const renewal = ["renew", "etcd-server", "--yes", "--verbose"] as const;

/** Hosts whose member is stopped, in order. */
function stopped(out: string): readonly string[] {
  return [
    ...out.matchAll(messagePattern(`[restart] ${anyText} ${en.live.events.process.stopping("etcd")}\n`, "g")),
  ].map(([, host = ""]) => host);
}

/** Writes successive values to one key while `action` runs. */
async function underLoad(action: () => Promise<void>): Promise<Load> {
  const out = join(lab.dir, "load.json");
  await compile(["workers/write-load.ts"], lab.dir);
  const script = join(lab.dir, "write-load.cjs");
  const child = spawn(process.execPath, [script, lab.dir, out], { stdio: ["ignore", "pipe", "inherit"] });
  const gone = new Promise((done) => child.once("exit", done));
  await new Promise((done) => child.stdout.once("data", done));
  try {
    await action();
  } finally {
    child.kill("SIGTERM");
    await gone;
  }
  const load = JSON.parse(readFileSync(out, "utf8")) as Load;
  rmSync(out);
  return load;
}

/** Makes the member on `host` fail to start with any server certificate except its current one. */
function dislikeNewCertificates(host: string): () => void {
  const good = lab.hash(host, served);
  // The lab identifies its processes by their first argument.
  const text = `#!/bin/bash
for word; do
  case $word in --cert-file=*) file=\${word#*=} ;; esac
done
case $(sha256sum <"$file") in
  ${good}*) exec -a etcd /lab/real/etcd "$@" ;;
esac
echo "this certificate is not to my taste"
sleep 1
exit 1
`;
  const path = lab.path(host, "lab/bin/etcd");
  lab.ssh(host, "mkdir -p /lab/real && cp /lab/bin/etcd /lab/real/ && umount -l /lab/bin/etcd");
  writeFileSync(path, text);
  chmodSync(path, 0o755);
  return () => {
    rmSync(path);
    writeFileSync(path, '#!/bin/bash\nexec -a etcd /lab/real/etcd "$@"\n');
    chmodSync(path, 0o755);
  };
}

describe("three etcd members that must be restarted", needs("lab-hosts"), () => {
  beforeAll(async () => {
    expect(await lab.up("--etcd-31")).toMatchObject({ code: 0, err: "" });
  }, 900_000);
  afterAll(() => lab.down());
  // Keeps one test's failure from affecting the next.
  afterEach(async ({ task }) => {
    if (task.result?.state === "fail") await lab.heal();
  }, 900_000);

  it(
    "are stopped one by one under write load, the leader last after a handover, and no write fails or is lost",
    long,
    async () => {
      const [, , leader] = await lab.order();
      const before = lab.files(served);
      const { members, writes, samples } = await underLoad(async () => {
        const { code, out, err } = await lab.perennial(
          "renew",
          "etcd-server",
          "etcd-peer",
          "--yes",
          "--verbose",
        );
        expect({ code, err }).toEqual({ code: 0, err: "" });
        expect(stopped(out)).toHaveLength(3);
        expect(stopped(out).at(-1)).toBe(leader);
        const leaderMoved = messagePattern(en.live.events.leaderMoved(leader, anyValue));
        expect(out).toMatch(leaderMoved);
        expect(out.search(leaderMoved)).toBeLessThan(
          out.indexOf(`${leader} ${en.live.events.process.stopping("etcd")}`),
        );
      });
      const after = lab.files(served);
      expect(Object.keys(after).filter((name) => after[name] === before[name])).toEqual([]);
      expect(members).toEqual(masters);
      expect(writes.length).toBeGreaterThan(50);
      expect(writes.filter(([, , , revision]) => revision === null)).toEqual([]);
      // Each acknowledged write follows the previous one, and the key has at least as many writes, so none
      // was reverted.
      const revisions = writes.map(([, , , revision]) => revision ?? 0);
      expect(revisions).toEqual(revisions.toSorted((a, b) => a - b));
      const found = lab.etcd("m1", "get", "perennial-load", "-w", "json");
      expect(Number(/"version":(\d+)/.exec(found)?.[1])).toBeGreaterThanOrEqual(writes.length);
      // Each member was down for a while, and another one took its writes.
      for (const own of samples) expect(own.some(([, , isWell]) => isWell === 0)).toBe(true);
      expect(writes.some(([, , attempts]) => attempts > 1)).toBe(true);
    },
  );

  // `npm test` has the kills of test/crash/engine-cluster.test.ts.
  if (isExhaustive)
    it("resume first starts a member if the tool was killed between its stop and start", long, async () => {
      const [first, second, last] = await lab.order();
      const killed = await lab.killedAt("run.after-stop:2", ...renewal);
      expect(killed).toMatchObject({ signal: "SIGKILL" });
      expect(stopped(killed.out)).toEqual([first, second]);
      const { code, out } = await lab.perennial("resume", "--verbose");
      expect(code).toBe(0);
      expect(/^\[restart\] (\S+) etcd: /m.exec(out)?.[1]).toBe(second);
      expect(stopped(out)).not.toContain(first);
      expect(
        [...out.matchAll(messagePattern(`[roll] ${en.live.events.node["node-done"](anyValue)}`, "g"))].map(
          ([, host]) => host,
        ),
      ).toEqual([second, last]);
      await lab.untilWell();
    });

  it(
    "the gate waits for a member that is killed during the roll, and no other is stopped meanwhile",
    long,
    async () => {
      const run = await lab.heldAt("run.before-gate:3", [...renewal, "-o", "json"]);
      const [first] = await run.order();
      lab.kill(first, "etcd");
      run.letGo();
      expect(await run.ended).toMatchObject({ code: 0, err: "" });
      await lab.untilWell();
    },
  );

  it(
    "only the node of a member that does not restart is rolled back, and it is healthy again",
    long,
    async () => {
      const plan = await lab.hurriedPlan({ gate: 30, bounce: 8 }, "etcd-server");
      const [first, second, last] = await lab.order();
      const before = lab.files(served);
      const repair = dislikeNewCertificates(second);
      const { code, out, err } = await lab.perennial("apply", plan, "--yes");
      expect(code).toBe(6);
      const failure = {
        node: second,
        step: `${second}/${anyText}`,
        outcome: "rolled-back",
        done: [first],
      } as const;
      expect(err).toMatch(messagePattern(en.errors["node-failed"](failure)));
      expect(err).toMatch(
        messagePattern(en.errors["bounce-failed"](anyExcept({ consumer: "etcd", stage: "health" }))),
      );
      expect(stopped(out)).not.toContain(last);
      const after = lab.files(served);
      expect(after[`${first}/${served}`]).not.toBe(before[`${first}/${served}`]);
      expect(after[`${second}/${served}`]).toBe(before[`${second}/${served}`]);
      expect(after[`${last}/${served}`]).toBe(before[`${last}/${served}`]);
      await lab.untilWell();
      for (const host of masters) lab.etcd(host, "endpoint", "health");
      repair();
      expect(await lab.perennial("resume")).toMatchObject({ code: 0, err: "" });
      expect(lab.hash(first, served)).toBe(after[`${first}/${served}`]);
      expect(lab.hash(second, served)).not.toBe(before[`${second}/${served}`]);
    },
  );

  // `npm test` has the quorum rules of test/core/checks/quorum.test.ts.
  if (isExhaustive)
    it(
      "a two-member cluster is refused with the quorum calculation, and renewed once the outage is accepted",
      long,
      async () => {
        const list = lab.etcd("m1", "member", "list");
        const [, id = ""] = /^([0-9a-f]+), started, m3,/m.exec(list) ?? [];
        lab.ssh("m3", "systemctl stop kubelet");
        // etcd removes a member only after the members have been connected for five seconds
        // (strict-reconfig-check).
        await expect
          .poll(() => lab.isDone("m1", "member", "remove", id), { timeout: 180_000, interval: 500 })
          .toBe(true);
        const file = join(lab.dir, "two.yaml");
        const text = readFileSync(lab.file, "utf8");
        writeFileSync(file, text.replace(/ {2}- name: m3\n(?: {4}.*\n)*/, ""));
        const before = lab.files(served);
        const refused = await lab.on(file, renewal);
        expect(refused.code).toBe(4);
        expect(refused.err).toContain("--accept-outage");
        expect(refused.err).toMatch(/2 of 2|2\/2/);
        expect(lab.files(served)).toEqual(before);
        expect(await lab.on(file, [...renewal, "--accept-outage"])).toMatchObject({ code: 0, err: "" });
        for (const host of ["m1", "m2"]) {
          expect(lab.hash(host, served)).not.toBe(before[`${host}/${served}`]);
          lab.etcd(host, "endpoint", "health");
        }
      },
    );
});
