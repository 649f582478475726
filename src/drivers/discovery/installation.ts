// Determines how a node was installed and how its kubelet is configured.
import { currentUser, parseKubeconfig } from "../../core/formats/kubeconfig.ts";
import type { Installation, KubeletSetup } from "../../core/model/cluster/installation.ts";
import { attempt, isAppError } from "../../core/model/errors.ts";
import type { Consumer } from "../../core/model/pki/inventory.ts";
import type { NodeView } from "../../engine/ports/node-view.ts";
import { listBoundAddresses } from "./bound-addresses.ts";
import type { Discovery } from "./context.ts";
import {
  defaultKubeletUnit,
  isNonKubeadmKubelet,
  type KubeletSettings,
  runtimeEndpointOf,
} from "./files/kubelet-files.ts";
import { requestsCertificate } from "./files/kubelet-serving.ts";

export async function discoverInstallation(
  discovery: Discovery,
  kubelet: KubeletSettings,
  consumers: readonly Consumer[],
): Promise<Installation> {
  const { profile, view } = discovery;
  const hasKubeadmLayout =
    profile.processes !== "units" &&
    profile.consumers.some(({ manifest }) => manifest.endsWith("/kube-apiserver.yaml"));
  const runtimeSocket = runtimeEndpointOf(kubelet)?.replace(/^unix:(?:\/\/)?/, "");
  return {
    isKubeadm: hasKubeadmLayout && !isNonKubeadmKubelet(discovery, kubelet),
    boundAddresses: await listBoundAddresses(discovery, kubelet, consumers),
    kubelet: {
      unit: (kubelet.unit ?? defaultKubeletUnit).replace(/\.service$/, ""),
      kubeconfig: absolutePath(kubelet.flags.get("kubeconfig")),
      bootstrapKubeconfig: await findBootstrapKubeconfig(view, kubelet),
      requestsServing: requestsCertificate(kubelet),
      ...(await findServingSource(view, kubelet)),
      ...(runtimeSocket === undefined ? {} : { runtimeSocket }),
    },
  };
}

function absolutePath(value: string | undefined): string | null {
  return value?.startsWith("/") === true ? value : null;
}

async function findBootstrapKubeconfig(view: NodeView, { flags }: KubeletSettings): Promise<string | null> {
  const path = absolutePath(
    flags.get("bootstrap-kubeconfig") ?? flags.get("experimental-bootstrap-kubeconfig"),
  );
  const reading = path === null ? null : await view.read(path);
  if (reading?.state !== "present") return null;
  const kubeconfig = attempt(() => parseKubeconfig(reading.bytes));
  return !isAppError(kubeconfig) && currentUser(kubeconfig)?.other.includes("token") === true ? path : null;
}

async function findServingSource(
  view: NodeView,
  { flags, flagsSource, fieldSources, source, hasConfig }: KubeletSettings,
): Promise<Pick<KubeletSetup, "servingSource" | "isAppendable">> {
  // The flag overrides every configuration file.
  if (flags.has("rotate-server-certificates")) return { servingSource: flagsSource, isAppendable: false };
  const servingSource = fieldSources.get("serverTLSBootstrap") ?? source;
  const reading = hasConfig ? await view.read(servingSource) : null;
  const text = reading?.state === "present" ? Buffer.from(reading.bytes).toString("utf8") : "";
  const isBlockStyle = /^kind:/m.test(text) && !/^\s*\{/.test(text);
  const hasFurtherDocument = /^\w[^]*^(?:---|\.\.\.)/m.test(text);
  return { servingSource, isAppendable: isBlockStyle && !hasFurtherDocument };
}
