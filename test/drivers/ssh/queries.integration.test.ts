// Queries share one shell and one round trip.
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { openLocalHost } from "../../../src/drivers/ssh/local-host.ts";
import type { ShellOptions } from "../../../src/drivers/system/host.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { describeShells } from "../../support/local-shell.ts";

function openHost(...shell: [string, ...string[]]) {
  const host = openLocalHost({ name: "here", shell, shells: 1 });
  onTestFinished(() => host.close());
  const query = async (script: string, options: ShellOptions = {}) => {
    const { code, stdout, stderr } = await host.sh(script, { ...options, isQuery: true });
    return `${code}/${Buffer.from(stdout).toString()}/${stderr}`;
  };
  return { host, query };
}

describeShells(["dash", "bash", "busybox"], "with %s", (name) => {
  it("sends a query before the previous one has responded, and separates their results", async () => {
    const sent = join(freshFolder(), "sent");
    const { query } = openHost(
      "sh",
      "-c",
      `tee ${sent} | ${name === "busybox" ? "busybox sh" : name} "$@"`,
      "sh",
    );
    const numbers = Array.from({ length: 20 }, (_, index) => index);
    const results = await Promise.all([
      query(`until grep -q 'exit 1[9]' ${sent}; do sleep 0.05; done`),
      ...numbers.map((n) => query(`printf out${n}; printf err${n} >&2; exit ${n}`)),
    ]);
    expect(results).toEqual(["0//", ...numbers.map((n) => `${n}/out${n}/err${n}`)]);
  });
});

it.each([
  ["sleep 600", { timeoutMs: 50 }],
  ["yes", { limitBytes: 10 }],
])("repeats the queries behind `%s`, which exceeds its limit", async (script, limit) => {
  const { query } = openHost("sh");
  const results = await Promise.allSettled([
    query("sleep 0.2; printf a"),
    query(script, limit),
    query("printf b"),
  ]);
  expect(results).toMatchObject([
    { value: "0/a/" },
    { reason: { code: "command-failed" } },
    { value: "0/b/" },
  ]);
});

it("fails all queries of a lost shell, and opens another for the next one", async () => {
  const { query } = openHost("sh");
  const lost = { reason: { code: "host-lost" } };
  expect(await Promise.allSettled([query("kill -9 $$"), query(":")])).toMatchObject([lost, lost]);
  expect(await query("printf c")).toBe("0/c/");
});

it("does not let a query overtake a script that waits for the shell", async () => {
  const file = join(freshFolder(), "file");
  const { host, query } = openHost("sh");
  const [, , read] = await Promise.all([query(":"), host.sh(`printf d >${file}`), query(`cat ${file}`)]);
  expect(read).toBe("0/d/");
});
