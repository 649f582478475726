// What the daemon knows about a requested operation. The command that plans it supplies all of the text.
import type { OperationRequest } from "../../core/model/plan/operation-request.ts";
import type { LocalizedText } from "./localized-text.ts";

/** Something that stops working when the operation is finished. */
export interface ShownDependant {
  readonly name: string;
  readonly text: LocalizedText;
}

export interface OperationPreview {
  /** The text above the prompt of the equivalent command. */
  readonly text: LocalizedText;
  /** What an approver has to accept explicitly. */
  readonly risk: "outage" | "suspension" | null;
  readonly dependants: readonly ShownDependant[];
}

/** The output of `serve-operation` without `--approved`. */
export interface Proposal {
  /** `sha256:…`. The run is refused if the operation would no longer do what this digest covers. */
  readonly digest: string;
  readonly preview: OperationPreview;
  /** The file that the run needs. It contains no private keys. */
  readonly document: string;
}

export interface ProposedOperation extends OperationPreview {
  readonly request: OperationRequest;
  /** The user who requested the plan. */
  readonly by: string;
}
