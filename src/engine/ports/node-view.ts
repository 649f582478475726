// A node's files as discovery sees them: each is read once and remembered, so that facts and guards speak of the same bytes.
import type { Capabilities } from "../../core/model/capabilities.ts";
import type { ObjectReading } from "../../core/policy/facts.ts";
import type { NodeName } from "../../core/model/address.ts";
import type { RunningCommand } from "../../core/model/processes.ts";
import type { ReasonOrText } from "../../core/model/reason.ts";
import type { ReadFileRange } from "./store.ts";

export interface NodeView extends Pick<Capabilities, "storesObjects"> {
  readonly node: NodeName;
  /** `path` is absolute, as seen on the node. Never rejects for what a file is or is not: absent and unreadable are readings. */
  read(path: string): Promise<ObjectReading>;
  /** Names in a directory, sorted; null when it is absent or no directory, an errno code when it could not be read. */
  list(path: string): Promise<readonly string[] | { readonly unreadable: ReasonOrText } | null>;
  /** Programs of a control plane that run outside of containers; none for a tree of files. */
  running(): Promise<readonly RunningCommand[]>;
  /** For files that are too large to read whole; nothing is remembered. Absent for collected facts. */
  readonly readRange?: ReadFileRange | undefined;
}
