// The findings that `verify` would report for a simulated cluster.
import { fileAddress } from "../../core/model/address.ts";
import type { AnyFinding } from "../../core/model/checks/finding.ts";
import { dayMs } from "../../core/model/duration.ts";
import type { ScannedCertificate, ServedCertificate } from "../model/scan-result.ts";
import type { SimulatedCluster } from "./fleet.ts";

const warningMs = 30 * dayMs;

export function listRunFindings({ id, interruptedRun }: SimulatedCluster): readonly AnyFinding[] {
  if (interruptedRun === null) return [];
  const address = fileAddress("", "/var/lib/perennial");
  return [
    {
      code: "run-unfinished",
      severity: "critical",
      node: "",
      slot: null,
      name: id,
      address,
      params: { run: interruptedRun },
    },
  ];
}

export function listExpiryFindings(stored: readonly ScannedCertificate[], at: number): readonly AnyFinding[] {
  return stored.flatMap((one): readonly AnyFinding[] => {
    const { slot, node, name, path, notAfter, kind } = one;
    const location = { node, slot, name, address: fileAddress(node, path) };
    if (notAfter === null || one.management === "kubelet") return [];
    if (kind === "authority")
      return notAfter > at
        ? []
        : [{ code: "authority-expired", severity: "critical", ...location, params: { notAfter } }];
    if (notAfter > at + warningMs) return [];
    if (notAfter <= at)
      return [{ code: "certificate-expired", severity: "critical", ...location, params: { notAfter } }];
    return [
      {
        code: "certificate-expiring",
        severity: "warning",
        ...location,
        params: { notAfter, withinMs: warningMs },
      },
    ];
  });
}

export function listServedFindings(
  served: readonly ServedCertificate[],
  stored: readonly ScannedCertificate[],
): readonly AnyFinding[] {
  return served.flatMap((one): readonly AnyFinding[] => {
    const file = stored.find(({ node, name }) => node === one.node && name === "apiserver");
    if (one.isStored !== false || file === undefined || file.notAfter === null) return [];
    const [consumer = "", endpoint = ""] = one.subject.split(" ");
    return [
      {
        code: "served-differs",
        severity: "warning",
        node: one.node,
        slot: file.slot,
        name: file.name,
        address: fileAddress(one.node, file.path),
        params: {
          endpoint,
          consumer,
          serialHex: one.serialHex,
          notAfter: one.notAfter,
          storedSerialHex: file.serialHex,
          path: file.path,
          storedNotAfter: file.notAfter,
        },
      },
    ];
  });
}
