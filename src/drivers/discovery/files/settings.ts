// Reads the files that configure a node's addresses and its kubelet.
import { distinct } from "../../../core/model/distinct.ts";
import type { NodeSettings, SettingsFile } from "../../../core/plan/reconfigure/input.ts";
import type { Profile } from "../../../core/profile/profile.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import { toAddresses } from "../bound-addresses.ts";
import { expandPathTemplate, flagValue } from "../context.ts";
import { readPods } from "../processes/static-pods.ts";
import { readUnit, unitPath } from "../processes/unit-files.ts";
import {
  type KubeletSettings,
  applyKubeletDirectories,
  packagedFlags,
  readKubelet,
} from "./kubelet-files.ts";

/** Files of other programs that often contain the address of a node or of the control plane. */
const otherFiles = [
  "/etc/hosts",
  "/etc/environment",
  "/etc/haproxy/haproxy.cfg",
  "/etc/keepalived/keepalived.conf",
  "/etc/nginx/nginx.conf",
  "/etc/kubernetes/kubeadm-config.yaml",
  "/etc/kubernetes/bootstrap-kubelet.conf",
];

export async function discoverSettings(
  view: NodeView,
  profile: Profile,
  given: Readonly<Record<string, string>>,
): Promise<NodeSettings> {
  const kubelet = await readKubelet(view, profile, given);
  const params = applyKubeletDirectories(profile, given, kubelet);
  const { pods, others } = await readPods(view, profile, params);
  const read = async (
    role: SettingsFile["role"],
    paths: readonly string[],
  ): Promise<readonly SettingsFile[]> =>
    (await Promise.all(distinct(paths).map((path) => view.read(path)))).flatMap((found) =>
      found.state === "present"
        ? [{ role, object: found.facts, text: Buffer.from(found.bytes).toString() }]
        : [],
    );
  const flagFiles = await listFlagFiles(view, kubelet);
  const readings = await Promise.all(flagFiles.map((path) => view.read(path)));
  const files = await Promise.all([
    read(
      "manifest",
      [...pods.values(), ...others].map(({ manifest }) => manifest),
    ),
    read("kubelet-config", [kubelet.source, ...kubelet.fieldSources.values()]),
    read("kubelet-flags", flagFiles),
    read("other", otherFiles),
  ]);
  const readFlag = (component: string, flag: string): readonly string[] => {
    const pod = pods.get(component)?.pod;
    return ((pod && flagValue(pod, flag)) ?? "").split(",");
  };
  const servers = [
    ...readFlag("kube-apiserver", "advertise-address"),
    ...readFlag("etcd", "initial-advertise-peer-urls"),
    ...readFlag("etcd", "listen-peer-urls"),
  ];
  return {
    node: view.node,
    files: files.flat(),
    unread: [
      ...kubelet.notes.flatMap(({ code, address, detail }) =>
        code === "kubelet-config-unreadable" ? { address, reason: detail } : [],
      ),
      ...readings.filter((reading) => reading.state === "unreadable"),
    ],
    nodeIps: toAddresses(kubelet.flags.get("node-ip")?.split(",") ?? []),
    serverAddresses: toAddresses(servers),
    rotatedServing: expandPathTemplate({ profile, params }, profile.kubelet.rotatedServing),
    servingOverride: findServingOverride(kubelet),
  };
}

async function listFlagFiles(
  view: NodeView,
  { unit, flagsSource }: KubeletSettings,
): Promise<readonly string[]> {
  const path = unit === null ? null : await unitPath(view, unit);
  if (unit === null || path === null) return [flagsSource, ...packagedFlags];
  const { files, sources } = await readUnit(view, { unit, path });
  return [...files, ...sources.values()];
}

function findServingOverride({
  flags,
  flagsSource,
  config,
  fieldSources,
  source,
}: KubeletSettings): string | null {
  if (flags.has("tls-cert-file") || flags.has("rotate-server-certificates")) return flagsSource;
  return config.tlsCertFile === undefined ? null : (fieldSources.get("tlsCertFile") ?? source);
}
