// Connects to the CSR API with the operator's kubeconfig.
import type { KubeconfigSelection } from "../../core/model/cluster/cluster.ts";
import { kubeSource, openKubeSource } from "../../drivers/kubernetes/client/kube-source.ts";
import { readPem } from "../../drivers/kubernetes/client/kubeconfig-files.ts";
import { connectKubeClient, kubectlFlags } from "../../drivers/kubernetes/client/open-kube-client.ts";
import { type ClientCsr, signClientCsr } from "../../drivers/kubernetes/sign-client-csr.ts";
import type { Target } from "./target.ts";

export interface CsrSigner {
  readonly server: string;
  readonly serverName: string | undefined;
  /** Undefined if the kubeconfig names no CA. */
  readonly authorityPem: Uint8Array | undefined;
  readonly sign: (csr: ClientCsr) => Promise<Uint8Array>;
}

export async function openCsrSigner(
  { environment, session }: Target,
  selection: KubeconfigSelection,
): Promise<CsrSigner> {
  const options = { ...selection, environment, session };
  const access = await openKubeSource(kubeSource(options), options);
  const { server, serverName, authority, place } = access.cluster;
  return {
    server,
    serverName,
    authorityPem: await readPem(authority, place),
    sign(csr) {
      const client = connectKubeClient({ access, environment, session }, kubectlFlags(selection));
      return signClientCsr(client, csr).finally(() => client.close());
    },
  };
}
