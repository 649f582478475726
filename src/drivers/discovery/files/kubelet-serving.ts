// Finds the kubelet's serving certificate and determines how it is renewed (cmd/kubelet/app/server.go: InitializeTLS;
// pkg/kubelet/certificate).
import { kubeletServerName } from "../../../core/checks/certificates/kubelet-serving.ts";
import type { CertificateSlot, Origin } from "../../../core/model/pki/inventory.ts";
import { type Discovery, expandPathTemplate } from "../context.ts";
import { adoptSlot, type AdoptionContext, isSelfSigned } from "./adopt.ts";
import { readCertificateFile } from "./find-issuer.ts";
import { isAbsent, type KubeletSettings } from "./kubelet-files.ts";
import { observedSlot } from "./observed-slot.ts";

/** Returns the location of the kubelet's serving certificate and key, or an empty list if the kubelet has none yet. */
export async function kubeletServing(
  discovery: Discovery,
  kubelet: KubeletSettings,
  adoption: AdoptionContext,
): Promise<readonly CertificateSlot[]> {
  const { profile, view } = discovery;
  const atDefault = (certificate: string, key: string): CertificateSlot =>
    observedSlot(view, { name: kubeletServerName, certificate, key, origin: { kind: "default" } });
  const rotated = expandPathTemplate(discovery, profile.kubelet.rotatedServing);
  const named = namedPair(view.node, kubelet);
  const requests = requestsCertificate(kubelet);
  if (requests ?? named === null) {
    if (!(await isAbsent(view, rotated)))
      return [{ ...atDefault(rotated, rotated), isRotatedByKubelet: true }];
    // The kubelet serves a configured pair until its first CSR is approved, and never a self-signed one.
    if (requests) return named === null ? [] : [{ ...named, isRotatedByKubelet: true }];
  }
  const own = expandPathTemplate(discovery, profile.kubelet.servingCertificate);
  const key = expandPathTemplate(discovery, profile.kubelet.servingKey);
  // The kubelet generates a pair if both files are missing, but exits if only one is (client-go util/cert: CanReadCertAndKey).
  if (named === null && (await isAbsent(view, own)))
    return (await isAbsent(view, key)) ? [] : [{ ...atDefault(own, key), optional: false }];
  const slot = await adoptSlot(adoption, named ?? atDefault(own, key));
  if (slot.isAdopted || slot.holder.form !== "pem") return [slot];
  const [leaf] = await readCertificateFile(view, slot.holder.certificate.path);
  if (leaf === undefined || !isSelfSigned(leaf)) return [slot];
  return [{ ...slot, management: "renew", isSelfSigned: true, isOutsideKubeadm: true, keepsValidity: true }];
}

/** Returns the value of `serverTLSBootstrap`, or null if the configuration could not be read. */
export function requestsCertificate({ flags, config, hasConfig }: KubeletSettings): boolean | null {
  const flag = flags.get("rotate-server-certificates");
  if (flag !== undefined) return flag !== "false";
  return config.serverTLSBootstrap ?? (hasConfig ? false : null);
}

function namedPair(
  node: string,
  { config, flags, flagsSource, fieldSources, source }: KubeletSettings,
): CertificateSlot | null {
  const flag = flags.get("tls-cert-file");
  const certificate = flag ?? config.tlsCertFile;
  if (certificate?.startsWith("/") !== true) return null;
  const key = flags.get("tls-private-key-file") ?? config.tlsPrivateKeyFile ?? certificate;
  const origin: Origin =
    flag === undefined
      ? { kind: "kubelet-config", source: fieldSources.get("tlsCertFile") ?? source, field: "tlsCertFile" }
      : { kind: "flag", source: flagsSource, field: "--tls-cert-file" };
  return {
    ...observedSlot({ node }, { name: kubeletServerName, certificate, key, origin }),
    optional: false,
  };
}
