// `perennial job` through the CLI, against an in-memory API.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import type { RequestListener } from "node:http";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { objectOrEmpty } from "../../src/core/model/untrusted-json.ts";
import { openClusterDirectory } from "../../src/daemon/cluster-directory.ts";
import { makeAuthority } from "../../src/lab/lab-issuer.ts";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { catalogPattern, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { freshFolder } from "../support/fixtures.ts";
import { readCommands } from "../support/guides.ts";
import { hostedMesh } from "../support/hosted-mesh.ts";
import { kubeconfigText } from "../support/kubeconfig-text.ts";
import { valid, years } from "../support/machine-time.ts";
import type { MemoryCluster } from "../support/memory-cluster.ts";
import { closeServers, https, servingPair } from "../support/tls-server.ts";

/** Serves objects and lists, and authorizes every request. */
function answersOf({ objects }: MemoryCluster): RequestListener {
  return (request, response) => {
    const { pathname } = new URL(request.url ?? "/", "https://api");
    const items = [...objects].filter(([path]) => path.slice(0, path.lastIndexOf("/")) === pathname);
    const isList =
      /\/(?:secrets|configmaps|pods|deployments|statefulsets|daemonsets|poddisruptionbudgets)$/.test(
        pathname,
      );
    const list = { kind: "List", metadata: {}, items: items.map(([, object]) => object) };
    const found =
      request.method === "POST" ? { status: { allowed: true } } : isList ? list : objects.get(pathname);
    response.writeHead(found === undefined ? 404 : 200, { "content-type": "application/json" });
    response.end(JSON.stringify(found ?? { kind: "Status", code: 404 }));
  };
}

/** Starts an API server, and returns the path of its kubeconfig. */
async function serveApi(listener: RequestListener): Promise<string> {
  const authority = await makeAuthority("kubernetes", "ECDSA-P256", years);
  const { port } = await https(await servingPair(authority, valid), listener);
  const path = join(freshFolder(), "config");
  writeFileSync(path, kubeconfigText({ authority, port }));
  return path;
}

describe("perennial job", () => {
  let kubeconfig = "";
  const job = (...args: readonly string[]): ReturnType<typeof runCli> =>
    runCli(["job", "--profile", "hosted-mesh", "--kubeconfig", kubeconfig, ...args]);

  beforeAll(async () => {
    kubeconfig = await serveApi(answersOf(hostedMesh()));
  });
  afterAll(closeServers);

  it("prints manifests whose Job renews this mesh non-interactively", async () => {
    const { code, out, err } = await job("--image", "images.example/perennial:1", "--within", "60d");
    expect({ code, err }).toEqual({ code: 0, err: "" });
    const objects = parseAllDocuments(out).map((document) => objectOrEmpty(document.toJS()));
    expect(objects.map(({ kind }) => kind)).toEqual(
      "ServiceAccount Role RoleBinding Secret Secret Secret Secret CronJob Job".split(" "),
    );
    expect(objects[1]?.["rules"]).toContainEqual(
      expect.objectContaining({ resources: ["deployments"], verbs: ["patch"] }),
    );
    const pod = objectOrEmpty(objectOrEmpty(objectOrEmpty(objects.at(-1)?.["spec"])["template"])["spec"]);
    expect(pod["containers"]).toMatchObject([
      {
        image: "images.example/perennial:1",
        args: "renew --resume --yes --profile hosted-mesh --set mesh=toy --within 60d --lang en".split(" "),
      },
    ]);
    expect(out).toMatch(
      regex`${catalogPattern((again: string) => cliEn.job.head({ job: "", image: "", again })[1] ?? "", `perennial job --profile hosted-mesh --kubeconfig ${kubeconfig} --image images.example/perennial:1 --within 60d | kubectl --kubeconfig ${kubeconfig} apply -f -`)}\n`,
    );
  });

  it("creates the objects and waits for the Job with the hosted page's command", async () => {
    const respond = answersOf(hostedMesh());
    const created: string[] = [];
    const config = await serveApi((request, response) => {
      const { pathname, searchParams } = new URL(request.url ?? "/", "https://api");
      const [, resource] = /\/namespaces\/istio-system\/(\w+)/.exec(pathname) ?? [];
      if (request.method === "POST" && resource !== undefined) created.push(resource);
      if (searchParams.get("labelSelector")?.startsWith("job-name=") === true)
        response.end(JSON.stringify({ metadata: {}, items: [] }));
      else if (resource === "jobs" && created.includes("jobs"))
        response.end(JSON.stringify({ status: { conditions: [{ type: "Complete", status: "True" }] } }));
      else respond(request, response);
    });
    const [command = ""] = readCommands("../distributions/hosted.md", "Renew with a Job").split("\n");
    const args = command.replace("=ID", "=toy").split(" ").slice(1);

    const { code, out, err } = await runCli([...args, "--kubeconfig", config]);

    expect({ code, err }).toEqual({ code: 0, err: "" });
    expect(created.join(" ")).toBe(
      "serviceaccounts roles rolebindings secrets secrets secrets secrets cronjobs jobs",
    );
    expect(out).toContain(cliEn.job.complete(/job\/(perennial-toy-[\d-]+)/.exec(out)?.[1] ?? ""));
  });

  it("accepts a cluster file instead of the equivalent options, alone or in a directory", async () => {
    const directory = freshFolder();
    const file = join(directory, "mesh.yaml");
    const lines = [
      "apiVersion: perennial/v1",
      "kind: Cluster",
      "name: toy",
      "profile: hosted-mesh",
      "set: {mesh: toy}",
    ];
    writeFileSync(file, [...lines, `kubeconfig: ${kubeconfig}`, ""].join("\n"));
    const targetArgs = ["--profile", "hosted-mesh", "--set", "mesh=toy", "--kubeconfig", kubeconfig];
    const [long, short, many] = [
      await runCli(["check", ...targetArgs]),
      await runCli(["check", "-f", file]),
      await runCli(["check", "-f", directory]),
    ];
    expect(long.code).toBe(3);
    expect(short).toEqual(long);
    expect(many.out).toContain(long.out);
    expect((await runCli(["check", "-f", file, "--set", "mesh=other"])).err).toContain("other");
    expect(await openClusterDirectory(directory, []).list()).toMatchObject([
      { id: "mesh", targetArgs, isLive: true },
    ]);
  });

  it("writes a kustomize base that lists all of its files", async () => {
    const directory = join(freshFolder(), "base");
    const { code, err } = await job("--kustomize", directory);
    expect(code).toBe(0);
    expect(err).toContain(`apply -k ${directory}\n`);
    const { resources } = parse(readFileSync(join(directory, "kustomization.yaml"), "utf8")) as {
      readonly resources: readonly string[];
    };
    expect([...resources, "kustomization.yaml"].toSorted()).toEqual(readdirSync(directory).toSorted());
    const kinds = resources.flatMap((name) =>
      parseAllDocuments(readFileSync(join(directory, name), "utf8")).map(
        (document) => objectOrEmpty(document.toJS())["kind"],
      ),
    );
    expect(kinds).toHaveLength(9);
    expect(kinds).toContain("CronJob");
  });

  it.each([
    [["job"], "--profile hosted-mesh"],
    [["job", "--profile", "kubeadm"], "--profile hosted-mesh"],
    [["job", "--profile", "hosted-mesh", "--wait"], "--run"],
    [["job", "--profile", "hosted-mesh", "--run", "--kustomize", "base"], "--kustomize"],
  ])("reports what is missing in %j", async (args, missing) => {
    const { code, err } = await runCli(args);
    expect(code).toBe(2);
    expect(err).toContain(missing);
  });
});
