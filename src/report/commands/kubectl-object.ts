// Builds kubectl commands for the Secrets, ConfigMaps and workloads of a control plane that runs in another cluster.
import type { ObjectAddress } from "../../core/model/address.ts";
import type { ObjectName } from "../../core/model/cluster/api-object.ts";
import { mutableCopyName } from "../../core/plan/repair/mutable-copy.ts";
import { shellQuote } from "../shell.ts";
import type { Tool } from "../tool-command.ts";
import { kubectlCommand, saveObjectsCommand } from "./kubectl-in-cluster.ts";
import { kubectlForTool } from "./kubectl-query.ts";

export interface ObjectCommands {
  /** The resource and name, such as `secrets/hosted-demo-kube-certs`. */
  readonly object: string;
  readonly namespace: string;
  /** Shows the object's certificates without printing private keys. */
  readonly inspect: string;
  /** Removes the addressed field from the object's data. */
  readonly removeField: string;
  readonly log: string;
  readonly restart: string;
  /** Resumes a paused rollout. */
  readonly resume: string;
  readonly scale: string;
  /** Recreates an immutable object as a mutable one with the same values. */
  readonly makeMutable: string;
  canI(verb: string): string;
}

/** Returns the kubectl commands for an object, or null if the address names no namespaced object. */
export function objectCommands(
  { object: named, field }: Pick<ObjectAddress, "object" | "field">,
  tool: Tool,
): ObjectCommands | null {
  if (named?.namespace == null) return null;
  const { namespace, resource, name } = named;
  const object = `${resource}/${name}`;
  const kubectl = `${kubectlForTool(tool)} -n ${shellQuote(namespace)}`;
  const quoted = shellQuote(object);
  const removal = JSON.stringify([{ op: "remove", path: `/data/${field ?? ""}` }]);
  return {
    object,
    namespace,
    inspect: `${kubectl} get ${quoted} -o yaml | ${tool.program} inspect -`,
    removeField: `${kubectl} patch ${quoted} --type=json -p ${shellQuote(removal)}`,
    log: `${kubectl} logs ${quoted} --all-containers --tail=50`,
    restart: `${kubectl} rollout restart ${quoted}`,
    resume: `${kubectl} rollout resume ${quoted}`,
    scale: `${kubectl} scale ${quoted} --replicas=1`,
    makeMutable: recreateAsMutable({ resource, name, namespace }, tool),
    canI: (verb) => `${kubectl} auth can-i ${verb} ${quoted}`,
  };
}

type StoredName = Omit<ObjectName, "group">;

/** Returns the command that prints an immutable object as a mutable one, with one more field replaced. It changes nothing. */
function printAsMutable(
  { resource, name, namespace }: StoredName,
  replacement: { readonly path: string; readonly value: unknown },
  tool: Tool,
): string {
  const patch = JSON.stringify([
    { op: "remove", path: "/immutable" },
    { op: "replace", ...replacement },
  ]);
  const options = ["--dry-run=client", "-o", "json", "--type=json", "-p", patch];
  return kubectlCommand(tool, namespace, ["patch", `${resource}/${name}`, ...options]);
}

/** Returns the command that creates a mutable copy. It has no labels or owners, so that no installer prunes it. */
export function copyAsMutable(object: StoredName, tool: Tool): string {
  const value = { namespace: object.namespace, name: mutableCopyName(object) };
  return `${printAsMutable(object, { path: "/metadata", value }, tool)} | ${kubectlForTool(tool)} create -f -`;
}

/**
 * Returns the command that recreates an immutable Secret or ConfigMap as a mutable one with the same name and values.
 * `replace --force` deletes the object first, so it runs only after a dry run has passed admission and the object has been saved.
 */
export function recreateAsMutable(object: StoredName, tool: Tool): string {
  const { resource, name, namespace } = object;
  const kubectl = kubectlForTool(tool);
  const trial = printAsMutable(object, { path: "/metadata/name", value: mutableCopyName(object) }, tool);
  const get = kubectlCommand(tool, namespace, ["get", `${resource}/${name}`, "-o", "json"]);
  return [
    `${trial} | ${kubectl} create --dry-run=server -f -`,
    saveObjectsCommand(tool, namespace, [`${resource}/${name}`]),
    `${get} | grep -v '"immutable": true' | ${kubectl} replace --force -f -`,
  ].join(" && ");
}
