// Parses and reads nodes.
import type { INode } from "kubernetes-models/v1/Node";
import type { KubeClient, KubeRequestOptions } from "../client/client.ts";
import { readAll } from "./read-all.ts";
import * as s from "./schema.ts";

export const nodesPath = "/api/v1/nodes";

const parseFields = s.parser<INode>()(
  s.object({
    metadata: s.object({ name: s.text, labels: s.textMap }),
    status: s.object({
      addresses: s.list(s.object({ type: s.text, address: s.text })),
      nodeInfo: s.object({ kubeletVersion: s.text }),
      conditions: s.list(
        s.object({
          type: s.text,
          status: s.text,
          reason: s.text,
          lastHeartbeatTime: s.text,
          lastTransitionTime: s.time,
        }),
      ),
    }),
  }),
);

export interface Node {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly addresses: readonly { readonly type: string; readonly address: string }[];
  /** Without the leading `v`. */
  readonly kubeletVersion: string;
  readonly isReady: boolean;
  /** True if the kubelet has stopped reporting. */
  readonly isUnreachable: boolean;
  /** The reason of the Ready condition. */
  readonly reason: string;
  /** When the Ready condition last changed, in ms since the epoch. */
  readonly since: number | null;
  /** When the kubelet last wrote its status, as it wrote it. */
  readonly heartbeat: string;
}

export function parseNode(item: unknown): Node {
  const { metadata, status } = parseFields(item);
  const ready = status.conditions.find(({ type }) => type === "Ready");
  return {
    ...metadata,
    addresses: status.addresses,
    kubeletVersion: status.nodeInfo.kubeletVersion.replace(/^v/, ""),
    isReady: ready?.status === "True",
    isUnreachable: ready?.status === "Unknown",
    reason: ready?.reason ?? "",
    since: ready?.lastTransitionTime ?? null,
    heartbeat: ready?.lastHeartbeatTime ?? "",
  };
}

export function listNodes(client: KubeClient, options: KubeRequestOptions = {}): Promise<readonly Node[]> {
  return readAll(client, nodesPath, parseNode, options);
}
