// Reports self-signed kubelets in a cluster whose API servers verify kubelets with the cluster CA. Pure.
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { Facts } from "../facts.ts";
import { createFindingFactory } from "../finding-factory.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    /** `path` is the CA file in `--kubelet-certificate-authority`. */
    "kubelet-self-signed": { readonly path: string };
  }
}

export function checkRejectedKubelets({ inventory, authorities, slots }: Facts): readonly AnyFinding[] {
  // Any other file, and a bundle, may contain the self-signed certificates.
  const [path] = inventory.nodes.flatMap(({ node, processes = [] }) => {
    const ca = authorities.get(`${node}/ca`);
    if (ca?.certificate.state !== "present" || ca.certificate.value.certificates.length > 1) return [];
    return processes
      .flatMap(({ files }) => files)
      .filter(
        (file) => file.field === "--kubelet-certificate-authority" && file.path === ca.slot.certificate.path,
      )
      .map((file) => file.path);
  });
  if (path === undefined) return [];
  return [...slots.values()].flatMap(({ slot }) =>
    slot.isSelfSigned && slot.holder.form === "pem"
      ? createFindingFactory(slot, slot.holder.certificate)("kubelet-self-signed", "warning", { path })
      : [],
  );
}
