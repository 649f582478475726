// Runs the commands that the daemon advises when it refuses to start or rejects a request.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { hashSync } from "bcryptjs";
import { expect, it, onTestFinished } from "vitest";
import { type CliResult, runCli } from "../support/cli.ts";
import { controlPlane } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { freePorts } from "../support/free-ports.ts";
import { needs } from "../support/prerequisites.ts";
import { startServe } from "../support/serve.ts";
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

async function requestPlan(address: string, query = ""): Promise<CliResult> {
  const { csrf } = (await (await fetch(`http://${address}/api/session`)).json()) as { readonly csrf: string };
  const headers = { "x-csrf-token": csrf, "content-type": "application/json" };
  const response = await fetch(`http://${address}/api/clusters/prod/plan${query}`, {
    method: "POST",
    headers,
  });
  return { code: response.status, out: await response.text(), err: "" };
}

it("advises a command that shows which program uses the port", needs("ss"), async () => {
  const address = await daemon();
  const output = await typeAdvice("error listen-failed: ss", () => runCli(serve(freshFolder(), address)));
  expect(output).toContain(`pid=${process.pid},`);
});

it("advises how to renew a cluster that is not due, and how to see why a plan fails", async () => {
  const [folder, root] = [freshFolder(), await controlPlane()];
  const text = `apiVersion: perennial/v1\nkind: Cluster\nname: prod\nnodes: [{name: m1, root: ${root}}]\n`;
  writeFileSync(join(folder, "prod.yaml"), text);
  const address = await daemon(folder);
  // Wait for the first scan.
  await expect.poll(async () => (await requestPlan(address)).code).not.toBe(404);
  const state = freshFolder();
  const shell: Shell = (command) => localShell()(`${command} --state-dir ${state}`);
  const request = () => requestPlan(address);
  const [query] = /\?early=\w+/.exec((await request()).out)!;
  expect((await requestPlan(address, query)).code).toBe(201);
  writeFileSync(join(folder, "prod.yaml"), `${text}params: {nonsense: x}\n`);
  const exits = { "perennial plan": 2 };
  expect(await typeAdvice("error tool-failed: perennial plan", request, { shell, exits })).toContain(
    "hint: ",
  );
});

it("advises how a script authenticates", needs("curl"), async () => {
  const config = join(freshFolder(), "web.yaml");
  writeFileSync(config, `basic_auth_users: {wang: "${hashSync("right", 4)}"}\n`);
  const url = `http://${await daemon(freshFolder(), "--web-config", config)}/api/plans`;
  const shell: Shell = (command) => localShell()(`${command} --fail ${url}`);
  await typeAdvice("error request-refused: curl", async () => localShell()(`curl ${url}`), {
    shell,
    fill: { NAME: "wang:right" },
  });
});

it("advises an SSH tunnel that reaches the daemon", needs("curl", "ssh-server"), async () => {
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
