// Reads the Node annotations, and the settings and pods of the DaemonSets that install a CNI plugin.
import { distinctBy } from "../../../core/model/distinct.ts";
import type { PluginFacts, PluginValue } from "../../../core/plan/reconfigure/network-plugin.ts";
import type { KubeClient } from "../client/client.ts";
import { parseAnyObject } from "../resources/any-object.ts";
import { parseDataObject } from "../resources/data-objects.ts";
import { allContainers, listEnvironmentObjects, listVolumeObjects } from "../resources/pod-spec.ts";
import { parsePod } from "../resources/pods.ts";
import { formatLabelSelector } from "../resources/schema.ts";
import { parseWorkloadFields } from "../resources/workloads.ts";
import { type ApiReader, withApiReader } from "./api-reader.ts";

type DaemonSet = ReturnType<typeof parseWorkloadFields>;

const core = { group: "", version: "v1" };
/** Calico's operator copies this ConfigMap into its DaemonSet. */
const calicoEndpoint = { namespace: "tigera-operator", name: "kubernetes-services-endpoint" };

/** Returns a failed request as `failure`, with the results of the others. */
export function readNetworkPlugin(client: KubeClient): Promise<PluginFacts> {
  return withApiReader(client, undefined, async (reader) => {
    const [nodes, { items: plugins }] = await Promise.all([
      reader.list({ ...core, resource: "nodes" }, (item) => parseAnyObject(item).metadata),
      reader.list({ group: "apps", version: "v1", resource: "daemonsets" }, parsePlugin),
    ]);
    const [configured, ...pods] = await Promise.all([
      readConfigMaps(reader, plugins),
      ...plugins.map(({ metadata: { namespace }, spec }) =>
        reader.list(
          { ...core, resource: "pods", namespace, labelSelector: formatLabelSelector(spec.selector) },
          parsePod,
        ),
      ),
    ]);
    return {
      annotations: nodes.items.flatMap(({ name, annotations }) => toValues(`node/${name}`, annotations)),
      settings: [...plugins.flatMap(listContainerValues), ...configured],
      pods: pods.flatMap(({ items }) => items),
      failure: reader.unchecked()[0]?.reason ?? null,
    };
  });
}

/** A plugin mounts /etc/cni/net.d or /opt/cni/bin to install itself. */
function parsePlugin(item: unknown): DaemonSet | null {
  const parsed = parseWorkloadFields(item);
  return parsed.spec.template.spec.volumes.some(({ hostPath }) => hostPath?.path.split("/").includes("cni"))
    ? parsed
    : null;
}

function listContainerValues({ metadata, spec }: DaemonSet): readonly PluginValue[] {
  return allContainers(spec.template.spec).flatMap(({ command, args, env }) =>
    toValues(`daemonset/${metadata.namespace}/${metadata.name}`, {
      command: command.join(" "),
      args: args.join(" "),
      ...Object.fromEntries(env.map(({ name, value }) => [name, value])),
    }),
  );
}

async function readConfigMaps(
  reader: ApiReader,
  plugins: readonly DaemonSet[],
): Promise<readonly PluginValue[]> {
  const used = plugins.flatMap(({ metadata: { namespace }, spec: { template } }) =>
    [
      ...template.spec.volumes.flatMap(listVolumeObjects),
      ...allContainers(template.spec).flatMap(listEnvironmentObjects),
    ].flatMap(({ kind, name }) => (kind === "configmaps" ? { namespace, name } : [])),
  );
  const values = await Promise.all(
    distinctBy([...used, calicoEndpoint], ({ namespace, name }) => `${namespace}/${name}`).map(
      async (ref) => {
        const { data } = parseDataObject(await reader.get({ ...core, resource: "configmaps", ...ref }));
        return toValues(`configmap/${ref.namespace}/${ref.name}`, data);
      },
    ),
  );
  return values.flat();
}

function toValues(object: string, fields: Readonly<Record<string, string>>): readonly PluginValue[] {
  return Object.entries(fields).map(([key, text]) => ({ object, key, text }));
}
