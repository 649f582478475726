// Checks that the files in deploy/ use only options and metrics that exist.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { parseAllDocuments } from "yaml";
import { metricHelp } from "../../src/report/metrics/metric-text.ts";
import { runCli } from "../support/cli.ts";

const directory = join(import.meta.dirname, "../../deploy");
const read = (name: string): string => readFileSync(join(directory, name), "utf8");

async function knownOptions(): Promise<readonly string[]> {
  const { out } = await runCli(["serve", "--help-all"]);
  return [...out.matchAll(/--[a-z-]+/g)].map(([option]) => option);
}

it("the unit and the manifest use options of serve", async () => {
  const known = await knownOptions();
  const unit = read("perennial.service")
    .split("\n")
    .filter((line) => /ExecStart=|--database/.test(line));
  const given = [...unit.join("\n").matchAll(/--[a-z-]+/g)].map(([option]) => option);
  const objects = parseAllDocuments(read("kubernetes.yaml")).map((document) => document.toJS() as Manifest);
  const args = objects.flatMap(
    ({ spec }) => spec?.template?.spec.containers.flatMap((one) => one.args) ?? [],
  );
  expect(args[0]).toBe("serve");
  const options = args.flatMap((arg) => /^--[a-z-]+/.exec(arg) ?? []);
  expect(options).toHaveLength(3);
  for (const option of [...given, ...options]) expect(known).toContain(option);
});

it("the manifest stores the journals on a writable volume", () => {
  const objects = parseAllDocuments(read("kubernetes.yaml")).map((document) => document.toJS() as Manifest);
  const [container] = objects.flatMap(({ spec }) => spec?.template?.spec.containers ?? []);
  const journals = container?.env.find(({ name }) => name === "XDG_STATE_HOME")?.value ?? "";
  const writable = container?.volumeMounts.filter(({ readOnly }) => readOnly !== true) ?? [];
  expect(writable.filter(({ mountPath }) => journals.startsWith(`${mountPath}/`))).toHaveLength(1);
});

interface Container {
  readonly args: readonly string[];
  readonly env: readonly { readonly name: string; readonly value: string }[];
  readonly volumeMounts: readonly { readonly mountPath: string; readonly readOnly?: boolean }[];
}

interface Manifest {
  readonly spec?: { readonly template?: { readonly spec: { readonly containers: readonly Container[] } } };
}

it("the Grafana dashboard queries existing metrics", () => {
  const { panels } = JSON.parse(read("grafana.json")) as {
    readonly panels: readonly { readonly targets: readonly { readonly expr: string }[] }[];
  };
  const names = panels.flatMap(({ targets }) =>
    targets.flatMap(({ expr }) => expr.match(/\b(?:x509|perennial|process)_[a-z_0-9]+/g) ?? []),
  );
  expect(names.length).toBeGreaterThanOrEqual(panels.length);
  for (const name of names) expect(Object.keys(metricHelp)).toContain(name);
});
