// A namespace of the test cluster that holds a hosted control plane, and independent checks of its state.
import { X509Certificate } from "node:crypto";
import { writeFileSync } from "node:fs";
import { expect, onTestFinished } from "vitest";
import type { KubeObject } from "../support/hosted-objects.ts";
import type { Cluster } from "./cluster/cluster.ts";
import type { CommandResult } from "./cluster/process.ts";

export interface HostedOptions {
  readonly namespace: string;
  readonly profile: string;
  /** The URL of the hosted API's Service, by address. */
  readonly server: string;
  /** The name in its serving certificate. */
  readonly serverName: string;
  /** The Secret with an administrator's kubeconfig, and its key. */
  readonly login: readonly [string, string];
}

interface Pod {
  readonly metadata: { readonly name: string; readonly uid: string; readonly deletionTimestamp?: string };
  readonly status: { readonly containerStatuses?: readonly { readonly containerID?: string }[] };
}

interface Holder {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly data?: Readonly<Record<string, string>>;
}

export type HostedNamespace = Awaited<ReturnType<typeof createHostedNamespace>>;

/** Creates the namespace, and deletes it when the test has finished. */
export async function createHostedNamespace(cluster: Cluster, options: HostedOptions) {
  const { namespace, profile, server, serverName, login } = options;
  const kubectl = (...args: string[]): Promise<string> => cluster.kubectl(["-n", namespace, ...args]);
  const list = async <T>(kinds: string): Promise<readonly T[]> =>
    (JSON.parse(await kubectl("get", kinds, "-o", "json")) as { items: T[] }).items;
  const pods = async (): Promise<readonly Pod[]> =>
    (await list<Pod>("pods")).filter(({ metadata }) => metadata.deletionTimestamp === undefined);

  /** Every value of the namespace's Secrets and ConfigMaps as `NAME/KEY`, except those in which runs are kept. */
  async function values(): Promise<Readonly<Record<string, string>>> {
    const holders = await list<Holder>("secrets,configmaps");
    return Object.fromEntries(
      holders
        .filter(({ metadata }) => !/^(?:perennial-|kube-root-ca|default-token)/.test(metadata.name))
        .flatMap(({ kind, metadata, data = {} }) =>
          Object.entries(data).map(([key, value]) => [
            `${metadata.name}/${key}`,
            kind === "Secret" ? Buffer.from(value, "base64").toString() : value,
          ]),
        ),
    );
  }

  /** Runs kubectl against the hosted API, with the kubeconfig that is stored now. */
  async function hosted(args: string): Promise<CommandResult> {
    writeFileSync(cluster.path("m1", `root/${namespace}.conf`), (await values())[login.join("/")] ?? "");
    const flags = `--kubeconfig /root/${namespace}.conf --server ${server} --tls-server-name ${serverName}`;
    return cluster.ssh("m1", `kubectl ${flags} --request-timeout 20s ${args}`);
  }

  await cluster.kubectl(["create", "namespace", namespace]);
  onTestFinished(async () => {
    await cluster.kubectl(["delete", "namespace", namespace]);
  }, 180_000);
  return {
    kubectl,
    values,
    hosted,
    apply: (items: readonly KubeObject[]) =>
      cluster.kubectl(["-n", namespace, "apply", "--server-side", "--force-conflicts", "-f", "-"], {
        input: JSON.stringify({ apiVersion: "v1", kind: "List", items }),
      }),
    perennial: (args: string): Promise<CommandResult> =>
      cluster.ssh("m1", `perennial ${args} --profile ${profile}`),
    /** Runs a command that must succeed, and returns its output. */
    async succeed(args: string): Promise<string> {
      const { code, out, err } = await this.perennial(args);
      expect(code, `perennial ${args}\n${out}${err}`).toBe(0);
      return out;
    },
    async untilReady(): Promise<void> {
      for (const name of (await kubectl("get", "statefulsets,deployments", "-o", "name")).trim().split("\n"))
        await kubectl("rollout", "status", name, "--timeout=240s");
    },
    podUids: async (prefix: string): Promise<readonly string[]> =>
      (await pods())
        .filter(({ metadata }) => metadata.name.startsWith(prefix))
        .map(({ metadata }) => metadata.uid),
    containerIds: async (): Promise<readonly string[]> =>
      (await pods()).flatMap(({ status }) =>
        (status.containerStatuses ?? []).flatMap(({ containerID }) => containerID ?? []),
      ),
    /** The stored certificates, including those in kubeconfigs, that expire within 300 days. */
    async findExpiring(): Promise<readonly string[]> {
      return Object.entries(await values()).flatMap(([name, value]) => {
        const embedded = /client-certificate-data: (\S+)/.exec(value)?.[1];
        const pem = embedded === undefined ? value : Buffer.from(embedded, "base64").toString();
        if (!pem.includes("BEGIN CERTIFICATE")) return [];
        return Date.parse(new X509Certificate(pem).validTo) < Date.now() + 300 * 86_400_000 ? [name] : [];
      });
    },
    async storeObject(): Promise<void> {
      expect(await hosted("create configmap before --from-literal=kept=yes")).toMatchObject({ code: 0 });
    },
    async expectObject(): Promise<void> {
      const read = () => hosted("get configmap before -o 'jsonpath={.data.kept}'");
      await expect.poll(read, { interval: 2000, timeout: 120_000 }).toMatchObject({ code: 0, out: "yes" });
    },
  };
}
