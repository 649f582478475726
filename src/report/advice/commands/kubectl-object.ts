// kubectl's commands on what a control plane in an API is made of: its Secrets and ConfigMaps, and the workloads that run it.
import type { ObjectAddress } from "../../../core/model/address.ts";
import { kubectlBeside } from "./kubectl-query.ts";
import type { Tool } from "../../tool-command.ts";
import { shellQuote } from "../../shell.ts";

export interface ObjectCommands {
  /** `secrets/hosted-demo-kube-certs` */
  readonly object: string;
  readonly namespace: string;
  /** What is in it, keys left out. */
  readonly look: string;
  /** Takes the one value out of it. */
  readonly drop: string;
  readonly log: string;
  readonly restart: string;
  /** Of a roll-out that was paused. */
  readonly resume: string;
  readonly scale: string;
  /** Makes an immutable one anew, with the same values. */
  readonly thaw: string;
  may(verb: string): string;
}

/** Returns null if no object is named, as for a process that no workload runs. */
export function objectCommands(
  { object: named, field }: Pick<ObjectAddress, "object" | "field">,
  tool: Tool,
): ObjectCommands | null {
  if (named?.namespace == null) return null;
  const { namespace, resource, name } = named;
  const object = `${resource}/${name}`;
  const kubectl = `${kubectlBeside(tool)} -n ${shellQuote(namespace)}`;
  const quoted = shellQuote(object);
  const removal = JSON.stringify([{ op: "remove", path: `/data/${field ?? ""}` }]);
  return {
    object,
    namespace,
    look: `${kubectl} get ${quoted} -o yaml | ${tool.program} inspect -`,
    drop: `${kubectl} patch ${quoted} --type=json -p ${shellQuote(removal)}`,
    log: `${kubectl} logs ${quoted} --all-containers --tail=50`,
    restart: `${kubectl} rollout restart ${quoted}`,
    resume: `${kubectl} rollout resume ${quoted}`,
    scale: `${kubectl} scale ${quoted} --replicas=1`,
    thaw: `${kubectl} get ${quoted} -o json | grep -v '"immutable": true' | ${kubectlBeside(tool)} replace --force -f -`,
    may: (verb) => `${kubectl} auth can-i ${verb} ${quoted}`,
  };
}
