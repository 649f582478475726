// `check`, `verify` and the overview with only a kubeconfig, against a real API server: on a workstation and on nodes.
import { spawn } from "node:child_process";
import { chmodSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { openKubeconfigTarget } from "../../src/app/target/kubeconfig-target.ts";
import { en } from "../../src/report/catalog/en.ts";
import type { checkToJson } from "../../src/report/json/check-json.ts";
import { type FixtureCluster, startFixtureCluster } from "../in-cluster-cases/fixture-cluster.ts";
import { key, secret, service, tls, webhook, workload } from "../in-cluster-cases/objects.ts";
import { builtCli, type CliResult, finished, runCli } from "../support/cli.ts";
import { controlPlane, pki } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { makeCa, makeLeaf, now } from "../support/in-cluster-facts.ts";
import { expiredMaster, wholeTree } from "../support/operator.ts";
import { needs } from "../support/prerequisites.ts";
import { localShell, typeAdvice } from "../support/type-advice.ts";

const words = en.inClusterCheck;
const ca = makeCa();
const expired = makeLeaf(ca, { to: -1, names: ["policy.shop.svc"] });
const valid = makeLeaf(ca, { to: 2500, names: ["audit.logs.svc"] });
const plugin = { PERENNIAL_CALLED: "/usr/local/bin/kubectl-perennial" };

function backend(namespace: string, name: string, pair: typeof ca) {
  const id = `${namespace}/${name}`;
  const labels = { app: name };
  return [
    secret(`${id}-tls`, tls(pair, ca), { labels }),
    service(id, labels),
    ...workload(id, { labels, secret: `${name}-tls`, serves: pair }),
    webhook("Validating", name, {
      service: id,
      trusts: ca,
      entry: `${name}.example.com`,
      resource: "jobs.batch",
      labels,
    }),
  ];
}

function parse({ out }: CliResult): ReturnType<typeof checkToJson> {
  return JSON.parse(out);
}

function problems(result: CliResult): readonly string[] {
  return parse(result).findings.flatMap(({ severity, code, name }) =>
    severity === "info" ? [] : `${code} ${name}`,
  );
}

function lastLine({ out }: CliResult): string {
  return out.trimEnd().split("\n").at(-1) ?? "";
}

/** Runs the bundle in its own namespaces, after the shell command `prelude`. `wrapper` is a command that starts Node.js. */
function runIsolated(
  prelude: string,
  args: readonly string[],
  { wrapper = "", nodeArgs = [] as string[], env = {} } = {},
) {
  const command = [process.execPath, ...nodeArgs, builtCli(), ...args];
  return finished(
    spawn(
      "unshare",
      ["-mpf", "--mount-proc", "sh", "-ec", `${prelude}; exec ${wrapper} "$@"`, "sh", ...command],
      {
        env: { PATH: process.env["PATH"], HOME: freshFolder(), LANG: "C", ...env },
      },
    ),
  );
}

describe("a cluster with an expired webhook", needs("api-server"), () => {
  let cluster: FixtureCluster;
  let environment: Record<string, string>;
  const run = (...args: readonly string[]) => runCli(args, { now, environment });
  const withKubeconfig = (...args: readonly string[]) => run(...args, "--kubeconfig", cluster.kubeconfig);

  /** Writes a copy of the kubeconfig with other fields in its cluster entry. */
  function editKubeconfig(edit: (entry: Record<string, string>) => object): string {
    const config = JSON.parse(readFileSync(cluster.kubeconfig, "utf8"));
    Object.assign(config.clusters[0].cluster, edit(config.clusters[0].cluster));
    const path = join(freshFolder(), "config");
    writeFileSync(path, JSON.stringify(config));
    return path;
  }

  /** Returns a kubeconfig that also trusts the CA of a node, which makes that node one of the cluster's. */
  function kubeconfigOfNode(root: string): string {
    const field = "certificate-authority-data";
    return editKubeconfig((entry) => ({
      [field]: Buffer.concat([
        Buffer.from(entry[field]!, "base64"),
        readFileSync(pki(root, "ca.crt")),
      ]).toString("base64"),
    }));
  }

  beforeAll(async () => {
    environment = { HOME: freshFolder() };
    cluster = await startFixtureCluster();
    await cluster.install([...backend("shop", "policy", expired), ...backend("logs", "audit", valid)]);
  });
  afterAll(() => cluster.stop());

  it.each([["check"], ["verify"], []])("is reported by %j, which ends with the repair", async (...args) => {
    const result = await withKubeconfig(...args);
    expect(result).toMatchObject({ code: 3, err: "" });
    expect(result.out).toContain("requests for jobs.batch are rejected");
    expect(result.out).toContain(words.skippedNodes({ because: "not-a-node" }));
    expect(lastLine(result)).toMatch(`: perennial repair webhook/policy --kubeconfig ${cluster.kubeconfig}`);
    expect(lastLine(result)).not.toContain("probe");
  });

  it("is checked with KUBECONFIG only by the kubectl plugin", async () => {
    const own = { ...environment, KUBECONFIG: cluster.kubeconfig };
    const args = ["check", "-o", "json", "--no-probe"];
    expect(problems(await runCli(args, { now, environment: { ...own, ...plugin } }))).toEqual([
      "backend-certificate-expired webhook/policy",
    ]);
    expect(await runCli(args, { now, environment: own })).toMatchObject({ code: 2 });
  });

  it("has its results under inCluster in JSON, without a private key", async () => {
    const result = await withKubeconfig("check", "-o", "json");
    expect(parse(result)).toMatchObject({
      certificates: [],
      perennial: { cluster: "admin", nodes: [], worst: "critical", exitCode: 3 },
      skippedNodes: { because: "not-a-node" },
      inCluster: {
        connection: { context: "admin", failure: null },
        scope: { namespaces: [], selector: null },
      },
    });
    expect(parse(result).findings[0]).toMatchObject({ code: "backend-certificate-expired", inCluster: true });
    expect(parse(result).inCluster?.callers).toContainEqual(
      expect.objectContaining({ status: "failing", notAfter: "2026-05-31T00:00:00Z" }),
    );
    const pem = key(expired);
    for (const text of [pem.split("\n")[1]!, btoa(pem).slice(40, 120)])
      expect(result.out).not.toContain(text);
  });

  it.each([
    [["-n", "logs"], 0],
    [["-n", "logs", "-n", "shop"], 3],
    [["-l", "app=audit"], 0],
    [["--selector", "app in (policy)"], 3],
    [["-n", "misspelled"], 3],
    [["-n", "logs,shop"], 2],
    [["-l", "a b c"], 2],
  ])("is narrowed by %j", async (scope, code) => {
    expect(await withKubeconfig("check", "--no-probe", ...scope)).toMatchObject({ code });
  });

  it("lists all certificates only with -o wide, and names the pods that it skipped", async () => {
    const short = await withKubeconfig("check", "-n", "logs", "--no-probe");
    expect(short.out).toContain(words.podsNotProbed(1));
    expect(short.out).not.toContain("audit-tls");
    const command = lastLine(short).split(": perennial ")[1]!.split(" ");
    const wide = await run(...command);
    expect(wide.out).toMatch(/^secrets\/logs\/audit-tls \(tls\.crt\) .* deployment\/logs\/audit$/m);
    expect(wide.out).not.toContain("policy");
  });

  it("lists what a user without permissions cannot see", async () => {
    const result = await run("check", "--kubeconfig", cluster.strangerKubeconfig, "-o", "json");
    expect(parse(result).inCluster?.unchecked.map(({ what }) => what)).toContain("secrets");
    expect(parse(result).findings.map(({ code }) => code)).toContain("in-cluster-not-checked");
  });

  it("is critical if its API server is unreachable", async () => {
    const kubeconfig = editKubeconfig(() => ({ server: "https://127.0.0.1:1" }));
    const result = await run("check", "--kubeconfig", kubeconfig, "-o", "json");
    expect(problems(result)).toEqual(["api-inaccessible api-server"]);
  });

  it("takes its name and scope from a cluster file, unless options replace the scope", async () => {
    const file = join(freshFolder(), "managed.yaml");
    const head = "apiVersion: perennial/v1\nkind: Cluster\nname: managed";
    writeFileSync(file, `${head}\nkubeconfig: ${cluster.kubeconfig}\nnamespaces: [logs]\n`);
    const result = await run("check", "-f", file, "--no-probe", "-o", "json");
    expect(parse(result).perennial).toMatchObject({ cluster: "managed", exitCode: 0 });
    expect(lastLine(await run("verify", "-f", file, "-n", "shop"))).toMatch(/repair webhook\/policy -f \S+$/);
  });

  it.each(["renew --yes", "renew all", "plan", "diagnose"])("cannot be the target of %s", async (command) => {
    const { code, err } = await withKubeconfig(...command.split(" "));
    expect(code).toBe(4);
    expect(err).toContain(en.errors["needs-nodes"]({ isUnreadable: false }));
    expect(err).toContain("repair webhook/NAME, crd/NAME or apiservice/NAME");
  });

  it("is checked by the command that a refused renewal advises", async () => {
    const shell = localShell({ now, environment });
    const output = await typeAdvice("error needs-nodes: perennial check", () => withKubeconfig("plan"), {
      shell,
    });
    expect(output).toContain("repair webhook/policy");
  });

  it("has a state directory that no other server or CA shares", async () => {
    const copies = [
      editKubeconfig(() => ({})),
      editKubeconfig(() => ({ server: "https://127.0.0.1:1" })),
      editKubeconfig(() => ({ "certificate-authority-data": btoa(tls(ca)["tls.crt"]!) })),
    ];
    const options = { environment: { XDG_STATE_HOME: "/state" }, stateDirectory: null, isMachineClock: true };
    const sessions = await Promise.all(
      [cluster.kubeconfig, ...copies].map((kubeconfig) =>
        openKubeconfigTarget({ kubeconfig, context: null }, options),
      ),
    );
    const [own, ...others] = sessions.map(({ stateDirectory }) => stateDirectory);
    expect(own).toMatch(/^\/state\/perennial\/api-127\.0\.0\.1-\d+-[\da-f]{12}$/);
    expect(others.map((directory) => directory === own)).toEqual([true, false, false]);
  });

  describe("from another machine", needs("mounts"), () => {
    // The test server's CA is valid for only a few days.
    const check = ["check", "--within", "1h", "-o", "json"];
    const failing = "backend-certificate-expired webhook/policy";
    const asNode = (root: string): string => `mount --bind ${root}/etc /etc`;

    it("is checked without /proc and on macOS", async () => {
      const preload = join(freshFolder(), "darwin.cjs");
      writeFileSync(preload, 'Object.defineProperty(process, "platform", { value: "darwin" });');
      const result = await runIsolated("mount -t tmpfs tmpfs /proc", check, {
        nodeArgs: ["--require", preload],
        env: { ...plugin, KUBECONFIG: cluster.kubeconfig },
      });
      expect(result).toMatchObject({ code: 3, err: "" });
      expect(problems(result)).toEqual([failing]);
    });

    it("is suggested by a plain check on a machine that is not a node", async () => {
      const { code, err } = await runIsolated(`mount --bind ${freshFolder()} /etc`, ["check"]);
      expect(code).toBe(1);
      expect(err).toMatch(/: perennial check --kubeconfig ~\/\.kube\/config\n$/);
    });

    it("is added to the unchanged result of one of its nodes", async () => {
      const root = await controlPlane();
      const at = ["--at", new Date().toISOString()];
      const plain = parse(await runIsolated(asNode(root), [...check, ...at]));
      const result = await runIsolated(asNode(root), [
        ...check,
        ...at,
        "--kubeconfig",
        kubeconfigOfNode(root),
      ]);
      expect(plain.certificates.length).toBeGreaterThan(0);
      expect(plain).not.toHaveProperty("inCluster");
      expect(parse(result).certificates).toEqual(plain.certificates);
      expect(parse(result)).not.toHaveProperty("skippedNodes");
      expect(problems(result)).toContain(failing);
    });

    it("is checked with a node whose keys the user cannot read, and repaired without it", async () => {
      const root = await controlPlane();
      chmodSync(pki(root, "ca.key"), 0);
      const asUser = (...args: readonly string[]) =>
        runIsolated(asNode(root), [...args, "--kubeconfig", kubeconfigOfNode(root)], {
          wrapper: "setpriv --bounding-set=-dac_override,-dac_read_search",
        });
      const result = await asUser(...check);
      expect(parse(result).certificates.length).toBeGreaterThan(0);
      expect(problems(result)).toContain(failing);
      const plan = await asUser("plan", "webhook/policy", "-o", "json");
      expect(plan).toMatchObject({ code: 0, err: "" });
      expect((await asUser("runs")).out).toContain("No runs for this cluster");
    });

    it("does not replace the node for the kubectl plugin if no CA identifies the cluster", async () => {
      const root = await controlPlane();
      const KUBECONFIG = editKubeconfig(() => ({ "certificate-authority-data": undefined }));
      const options = { env: { ...plugin, KUBECONFIG } };
      const result = parse(await runIsolated(asNode(root), check, options));
      expect(result.certificates.length).toBeGreaterThan(0);
      expect(result).not.toHaveProperty("inCluster");
      const explicit = await runIsolated(asNode(root), [...check, "--kubeconfig", KUBECONFIG], options);
      expect(parse(explicit).certificates).toHaveLength(result.certificates.length);
      expect(parse(explicit).findings[0]).toMatchObject({
        code: "named-cluster",
        params: { match: "unknown" },
      });
      expect(parse(explicit)).toHaveProperty("inCluster");
    });

    it("is checked together with a node of another cluster, which is never renewed", async () => {
      const root = await controlPlane();
      const before = wholeTree(root);
      const options = { env: { ...plugin, KUBECONFIG: cluster.kubeconfig } };
      const { certificates } = parse(await runCli([...check, "--root", root]));
      for (const args of [check, ["verify", "--read-only", ...check.slice(1)]]) {
        const result = await runIsolated(asNode(root), args, {
          ...options,
          ...(args !== check && { wrapper: "unshare --net" }),
        });
        expect(result).toMatchObject({ code: 3, err: expect.stringMatching(/^warning: .*another cluster/) });
        expect(parse(result).certificates.map(({ name }) => name)).toEqual(
          certificates.map(({ name }) => name),
        );
        expect(parse(result)).toHaveProperty("inCluster");
        if (args === check) expect(problems(result)).toContain(failing);
      }
      const renewal = ["renew", "--all", "--yes", "--no-probe", "--state-dir", freshFolder()];
      expect(await runIsolated(asNode(root), renewal, options)).toMatchObject({
        code: 4,
        err: expect.stringContaining("points to another cluster"),
      });
      expect(wholeTree(root)).toEqual(before);
    });

    it("does not hide the plan, the diagnosis and the runs of a node of another cluster", async () => {
      const root = expiredMaster();
      expect(await runCli(["renew", "apiserver", "--yes", "--root", root])).toMatchObject({ code: 0 });
      const prelude = `${asNode(root)}; mount --bind ${root}/var/lib /var/lib`;
      const env = { ...plugin, KUBECONFIG: cluster.kubeconfig };
      const query = async (code: number, ...args: readonly string[]): Promise<unknown> => {
        const result = await runIsolated(prelude, [...args, "-o", "json"], { env, wrapper: "unshare --net" });
        expect(result).toMatchObject({ code, err: expect.stringMatching(/^warning: .*another cluster/) });
        return JSON.parse(result.out);
      };
      expect(await query(3, "check")).toMatchObject({
        nextStep: { code: "resolve-finding" },
        findings: expect.arrayContaining([expect.objectContaining({ code: "certificate-expired" })]),
      });
      expect(await query(0, "plan", "--no-probe")).toHaveProperty("digest");
      expect(await query(3, "diagnose")).toHaveProperty("diagnoses");
      expect(await query(0, "runs", "list")).toMatchObject([{ state: "succeeded" }]);
      expect(await query(0, "runs", "show")).toMatchObject({ state: "succeeded" });
    });

    it("cannot be repaired from a node without an admin kubeconfig, whose check names that file", async () => {
      const root = await controlPlane();
      for (const name of ["admin.conf", "super-admin.conf"])
        rmSync(join(root, "etc/kubernetes", name), { force: true });
      const args = ["renew", "webhook/policy", "--yes", "--root", root, "--probe", "-o", "json"];
      const result = await runIsolated("true", args, { wrapper: "unshare --net" });
      expect(await typeAdvice("error no-admin-kubeconfig: perennial check", result)).toContain(
        "!MISSING! admin.conf",
      );
    });

    it("is not needed by the kubectl plugin on a node without a kubeconfig", async () => {
      const result = await runIsolated(asNode(await controlPlane()), check, { env: plugin });
      expect(parse(result).certificates.length).toBeGreaterThan(0);
    });
  });
});

it.each([["-n", "shop"], ["-l", "app=policy"], ["--no-probe"]])(
  "check rejects %s where it does not read the API",
  async (...option) => {
    for (const target of [
      ["--root", freshFolder()],
      ["--facts", "facts.txt"],
    ]) {
      const { code, err } = await runCli(["check", ...target, ...option]);
      expect(code).toBe(2);
      expect(err).toContain(words.unusedFlag(""));
    }
  },
);
