// A certificate of the cluster is found through scripts, includes, cron jobs and running processes, and after a renewal by path.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { gather } from "../../src/app/snapshot/gather.ts";
import { openLocalPlace } from "../../src/app/target/local-place.ts";
import type { RunningCommand } from "../../src/core/model/cluster/processes.ts";
import { listRestartSteps } from "../../src/core/plan/common/steps.ts";
import { buildPlan } from "../../src/core/plan/renew/build.ts";
import { listRunningCommands, readHostState } from "../../src/drivers/runtime/running-commands.ts";
import { openLocalHost } from "../../src/drivers/ssh/local-host.ts";
import { makeAuthority } from "../../src/lab/lab-issuer.ts";
import { runCli } from "../support/cli.ts";
import { authorityIn, controlPlane, linesOf } from "../support/control-plane.ts";
import { fakeLiveScan } from "../support/live-facts.ts";
import { on } from "../support/operator.ts";
import { renewRequest } from "../support/renew-request.ts";
import {
  changesOf,
  clusterWith,
  expired,
  expiredClient,
  kubeconfigFor,
  planBy,
  put,
  putPair,
  workerOf,
} from "../support/unlisted-leaves.ts";

const pair = ["opt/app/c.crt", "opt/app/private/secret.key"] as const;
const kubeconfig = "opt/app/access";
const unit = "etc/systemd/system/app.service";
const curl = `curl --cert /${pair[0]} --key /${pair[1]} https://localhost`;
const kubectl = `#!/bin/sh\nexport KUBECONFIG=/${kubeconfig}\nkubectl get nodes\n`;
const site = `ssl_certificate /${pair[0]};\nssl_certificate_key /${pair[1]};`;
const options = { toolVersion: "1", root: "/" };

type Files = Readonly<Record<string, string>>;

async function nodeWith(files: Files): Promise<string> {
  const root = await controlPlane();
  putPair(root, pair, await expiredClient(authorityIn(root, "ca")));
  put(root, kubeconfig, kubeconfigFor(root, await expiredClient(authorityIn(root, "ca"))));
  for (const [path, text] of Object.entries(files)) put(root, path, text);
  return root;
}

function service(command: string): Files {
  return { [unit]: `[Service]\nExecStart=${command}\n` };
}

async function expectRenewal(files: Files, file: string, restarted: readonly string[]): Promise<void> {
  const root = await nodeWith(files);
  expect(changesOf(await planBy("--root", root))).toEqual({ [`m1/${file}`]: "renew" });
  const { facts, live } = await fakeLiveScan(root);
  const plan = buildPlan(facts, renewRequest, { ...options, live: { facts: live, takesSnapshot: false } });
  expect(listRestartSteps(plan).map(({ consumer }) => consumer)).toEqual(restarted);
  expect(plan.notices.filter(({ code }) => /^(?:restart-needed|readers-unknown)$/.test(code))).toEqual([]);
}

/** The search finds the pair that `nodeWith` stores, but that is no reason to renew it. */
async function expectOnlyReported(root: string): Promise<void> {
  expect(await linesOf(root, Date.now())).toEqual(["warning certificate-expired opt/app/c.crt"]);
  expect(changesOf(await planBy("--root", root))).toEqual({});
}

describe("a certificate that a unit uses indirectly", () => {
  it.each<[string, Files, string]>([
    ["a script's KUBECONFIG", { ...service("/opt/app/run"), "opt/app/run": kubectl }, kubeconfig],
    [
      "a sourced file",
      {
        ...service("/bin/bash /opt/app/run"),
        "opt/app/run": "DIR=/opt/app\n. $DIR/settings\nkubectl get nodes\n",
        "opt/app/settings": `KUBECONFIG=/${kubeconfig}\n`,
      },
      kubeconfig,
    ],
    [
      "nested includes",
      {
        ...service("/usr/sbin/web -c /etc/web/web.conf"),
        "etc/web/web.conf": "include conf.d/*.conf;",
        "etc/web/conf.d/a.conf": "include /etc/web/web.conf;\nserver { include tls.inc; }",
        "etc/web/conf.d/a.conf.off": `kubeconfig /${kubeconfig}`,
        "etc/web/tls.inc": site,
      },
      pair[0],
    ],
  ])("is renewed, and the unit restarted: %s", (_, files, file) =>
    expectRenewal(files, file, ["app.service"]),
  );

  it.each([
    ["runs Perennial", `${kubectl}/usr/local/bin/perennial renew --yes\n`],
    ["names it in a comment", `#!/bin/sh\n# ${curl}\n`],
  ])("is not taken from a script that %s", async (_, script) => {
    const root = await nodeWith({ ...service("/opt/app/run.sh"), "opt/app/run.sh": script });
    await expectOnlyReported(root);
  });
});

describe("a certificate of a cron job", () => {
  it.each<[Files, string]>([
    [{ "etc/cron.d/app": "0 3 * * * root /opt/app/run >/dev/null\n", "opt/app/run": kubectl }, kubeconfig],
    [{ "var/spool/cron/crontabs/root": `@daily ${curl}\n` }, pair[0]],
    [{ "etc/cron.daily/app": `#!/bin/sh\n${curl}\n` }, pair[0]],
  ])("is renewed without a restart: %j", (files, file) => expectRenewal(files, file, []));

  it("is ignored in a user's crontab, and for a kubeconfig of another CA", async () => {
    const root = await nodeWith({
      "var/spool/cron/crontabs/bob": `@daily ${curl}\n`,
      "etc/cron.daily/app": kubectl,
    });
    const other = await makeAuthority("company", "ECDSA-P256", expired);
    put(root, kubeconfig, kubeconfigFor(root, await expiredClient(other)));
    await expectOnlyReported(root);
  });
});

describe("a certificate on a running process's command line", () => {
  const server = ["openssl", "s_server", "-cert", "c.crt", "-key", `/${pair[1]}`];

  async function planWith(process: Partial<RunningCommand>, files: Files = {}) {
    const root = await nodeWith(files);
    const serving = { usages: ["serverAuth"], sans: [{ kind: "dns", value: "app.example" }] } as const;
    putPair(root, pair, await expiredClient(authorityIn(root, "ca"), serving));
    const one = {
      pid: 42,
      uid: 0,
      words: server,
      folder: "/opt/app",
      environment: new Map(),
      unit: "ssh.service",
      ...process,
    };
    const place = openLocalPlace({ root, node: null, environment: {}, allowLinksTo: [], live: null });
    const { facts } = await gather(
      { ...place, running: () => Promise.resolve([one]) },
      { id: null, params: {} },
      Date.now(),
    );
    return { facts, plan: buildPlan(facts, renewRequest, options) };
  }

  it("is renewed, and the process is reported with its pid", async () => {
    const { plan } = await planWith({});
    expect(changesOf(plan)).toEqual({ [`m1/${pair[0]}`]: "renew" });
    expect(plan.notices).toContainEqual({ code: "restart-needed", consumers: ["openssl (m1, pid 42)"] });
  });

  it("is attributed to the unit whose script names it", async () => {
    const files = { ...service("/opt/app/run"), "opt/app/run": `#!/bin/sh\n${curl}\n` };
    const { plan } = await planWith({ unit: "app.service" }, files);
    expect(plan.notices).toContainEqual({ code: "restart-needed", consumers: ["app.service"] });
  });

  it.each<[string, Partial<RunningCommand>]>([
    ["agent", { uid: 1000, unit: "agent.service" }],
    ["agent", { unit: null }],
    ["agent", { unit: "ssh.service" }],
    ["/usr/bin/kubectl", { unit: "agent.service" }],
  ])("is only reported if a person may have started %s: %j", async (program, process) => {
    const { facts, plan } = await planWith({ ...process, words: [program, `--kubeconfig=/${kubeconfig}`] });
    expect(Object.values(changesOf(plan))).not.toContain("renew");
    expect(facts.slots.get(`m1/${kubeconfig}`)?.slot.isUntraced).toBe(true);
  });

  it.each([
    [["less", `/${pair[0]}`]],
    [["node", "/opt/bin/perennial", "check", "--kubeconfig", `/${kubeconfig}`]],
  ])("is ignored for %j", async (args) => {
    expect(changesOf((await planWith({ words: args })).plan)).toEqual({});
  });

  it("is listed from /proc, locally and through a shell", async () => {
    const args = ["-c", "echo; read line", "-cert", "/opt/app/c.crt"];
    const child = spawn("sh", args);
    const host = openLocalHost({ name: "m1" });
    onTestFinished(async () => {
      child.kill();
      await host.close();
    });
    // The spawn event can precede the moment at which /proc shows the arguments.
    await once(child.stdout, "data");
    for (const listed of [listRunningCommands("/proc"), (await readHostState(host)).commands])
      expect(listed.filter(({ pid }) => pid === child.pid)).toMatchObject([
        { words: ["sh", ...args], uid: process.getuid?.() },
      ]);
  });
});

describe("a component's certificate that was renewed by its path", () => {
  it("is checked and renewed afterwards, until it is deleted", async () => {
    const root = await nodeWith({});
    expect(await on(root, "renew", `/${kubeconfig}`, "--yes")).toMatchObject({ code: 0 });
    put(
      root,
      kubeconfig,
      kubeconfigFor(root, await expiredClient(authorityIn(root, "ca"), { commonName: "system:kube-proxy" })),
    );
    expect((await on(root, "check", "-o", "json")).out).toContain("certificate-expired");
    expect(changesOf(await planBy("--root", root))).toEqual({ [`m1/${kubeconfig}`]: "renew" });
    rmSync(join(root, kubeconfig));
    await expectOnlyReported(root);
  });

  it("is remembered only on the node that was named", async () => {
    const root = await nodeWith({});
    const worker = await workerOf(root);
    const expire = async (): Promise<void> =>
      put(
        worker,
        kubeconfig,
        kubeconfigFor(
          root,
          await expiredClient(authorityIn(root, "ca"), { commonName: "system:kube-proxy" }),
        ),
      );
    await expire();
    const cluster = clusterWith(root, worker);
    expect(await runCli(["renew", `w1/${kubeconfig}`, "--yes", ...cluster])).toMatchObject({ code: 0 });
    await expire();
    expect(changesOf(await planBy(...cluster))).toEqual({ [`w1/${kubeconfig}`]: "renew" });
  });
});
