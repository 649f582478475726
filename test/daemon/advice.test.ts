// What the daemon advises when it refuses to start or to answer is typed against the daemon.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { hashSync } from "bcryptjs";
import { expect, it, onTestFinished } from "vitest";
import { type CliResult, runCli } from "../support/cli.ts";
import { controlPlane } from "../support/control-plane.ts";
import { freePorts } from "../support/etcd-server.ts";
import { freshFolder } from "../support/fixtures.ts";
import { startServe } from "../support/serve.ts";
import { needs } from "../support/prerequisites.ts";
import { startSshd } from "../support/sshd.ts";
import { localShell, type Shell, typeAdvice } from "../support/type-advice.ts";

const serve = (folder: string, listen: string) => [
  "serve",
  folder,
  "--state-dir",
  freshFolder(),
  "--listen",
  listen,
];

/** Starts a daemon and returns its address. */
async function daemon(folder = freshFolder(), ...args: readonly string[]): Promise<string> {
  return (await startServe(folder, { args })).address;
}

async function askPlan(address: string): Promise<CliResult> {
  const { csrf } = (await (await fetch(`http://${address}/api/session`)).json()) as { readonly csrf: string };
  const headers = { "x-csrf-token": csrf, "content-type": "application/json" };
  const answer = await fetch(`http://${address}/api/clusters/prod/plan`, { method: "POST", headers });
  return { code: answer.status, out: await answer.text(), err: "" };
}

it("names the program that has its port", needs("ss"), async () => {
  const address = await daemon();
  const said = await typeAdvice("error listen-failed: ss", () => runCli(serve(freshFolder(), address)));
  expect(said).toContain(`pid=${process.pid},`);
});

it("renews a cluster of which nothing is due, and shows why another plan fails", async () => {
  const [folder, root] = [freshFolder(), await controlPlane()];
  const text = `apiVersion: perennial/v1\nkind: Cluster\nname: prod\nnodes: [{name: m1, root: ${root}}]\n`;
  writeFileSync(join(folder, "prod.yaml"), text);
  const address = await daemon(folder);
  // It has to have looked once.
  await expect.poll(async () => (await askPlan(address)).code).not.toBe(404);
  const state = freshFolder();
  const shell: Shell = (command) => localShell()(`${command} --state-dir ${state}`);
  const ask = () => askPlan(address);
  expect(await typeAdvice("error not-now: perennial renew", ask, { shell })).toContain(
    "renewed and verified",
  );
  writeFileSync(join(folder, "prod.yaml"), `${text}params: {nonsense: x}\n`);
  const exits = { "perennial plan": 2 };
  expect(await typeAdvice("error tool-failed: perennial plan", ask, { shell, exits })).toContain("hint: ");
});

it("lets a script in", needs("curl"), async () => {
  const config = join(freshFolder(), "web.yaml");
  writeFileSync(config, `basic_auth_users: {wang: "${hashSync("right", 4)}"}\n`);
  const url = `http://${await daemon(freshFolder(), "--web-config", config)}/api/plans`;
  const shell: Shell = (command) => localShell()(`${command} --fail ${url}`);
  await typeAdvice("error request-refused: curl", async () => localShell()(`curl ${url}`), {
    shell,
    fill: { NAME: "wang:right" },
  });
});

it("is reached through the tunnel", needs("curl", "ssh-server"), async () => {
  const [address, sshd, [port]] = [await daemon(), await startSshd(), await freePorts(1)];
  onTestFinished(() => sshd.stop());
  // Both ends are on this machine, so they cannot have the same port.
  const ports = `${port}:localhost:${address.split(":")[1]}`;
  const shell: Shell = (command) =>
    localShell()(
      `${command.replace("9793:localhost:9793", ports)} curl --fail http://localhost:${port}/api/plans`,
    );
  const typing = { shell, fill: { HOST: `-F ${sshd.config} ${sshd.alias}` } };
  await typeAdvice("error listen-refused: ssh", () => runCli(serve(freshFolder(), "0.0.0.0:0")), typing);
  await typeAdvice(
    "error request-refused: ssh",
    async () => localShell()(`curl -H 'Host: ops.example' http://${address}/api/plans`),
    typing,
  );
});
