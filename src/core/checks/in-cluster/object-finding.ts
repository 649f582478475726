// Creates findings that concern the cluster's API instead of a node.
import type {
  AnyFinding,
  Finding,
  FindingCode,
  FindingParams,
  Severity,
} from "../../model/checks/finding.ts";
import type { ObjectName } from "../../model/cluster/api-object.ts";

/** Returns a function that creates findings with this name. `object` is null if a finding concerns several objects. */
export function objectFindingFactory(
  name: string,
  object: ObjectName | null,
): <C extends FindingCode>(code: C, severity: Severity, params: FindingParams[C]) => AnyFinding {
  const address = { kind: "object", store: "file", node: "", path: "", object, field: null } as const;
  return (code, severity, params) => {
    const finding: Finding<typeof code> = { code, severity, node: "", slot: null, name, address, params };
    // The signature ensures that the parameters match the code.
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion
    return finding as AnyFinding;
  };
}
