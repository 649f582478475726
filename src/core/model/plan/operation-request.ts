// An operation that a user requests through the daemon, as data (ADR 0037).

export const operationNames = ["repair", "approve-csrs", "rotate", "finish-rotation"] as const;
export type OperationName = (typeof operationNames)[number];

export const operationOptionNames = [
  "suspendWebhooks",
  "restartWorkloads",
  "acceptOutage",
  "restart",
  "ignore",
] as const;
export type OperationOption = (typeof operationOptionNames)[number];

/** The options have the meaning of the command-line flags with the same names. */
export interface OperationRequest {
  readonly operation: OperationName;
  /** The arguments of the command: objects, CSRs or keys. */
  readonly names: readonly string[];
  readonly suspendWebhooks?: boolean;
  readonly restartWorkloads?: boolean;
  readonly acceptOutage?: boolean;
  readonly restart?: readonly string[];
  readonly ignore?: readonly string[];
  /** Marks the daemon's own `approve-csrs`, which covers only CSRs with confirmed names. Neither a flag nor the API can set it. */
  readonly isUnattended?: true;
}

export interface OperationTraits {
  readonly command: readonly string[];
  readonly names: "required" | "optional" | "none";
  readonly options: readonly OperationOption[];
  /** The role that may plan, approve and resume it. */
  readonly role: "approver" | "admin";
  /** What the last stage reaches. Set only for a staged operation: several runs, between which no lock is held. */
  readonly goal?: "pause" | "end";
  readonly rollback: "possible" | "impossible" | "trusts-old-keys";
}

const singlePlan = { role: "approver" } as const;
const rotation = {
  options: ["restartWorkloads", "acceptOutage", "restart", "ignore"],
  role: "admin",
} as const;

export const operationTraits: Readonly<Record<OperationName, OperationTraits>> = {
  repair: {
    ...singlePlan,
    command: ["repair"],
    names: "required",
    options: ["suspendWebhooks", "restart"],
    rollback: "possible",
  },
  "approve-csrs": {
    ...singlePlan,
    command: ["csr", "approve"],
    names: "optional",
    options: [],
    rollback: "impossible",
  },
  rotate: { ...rotation, command: ["rotate"], goal: "pause", names: "required", rollback: "possible" },
  "finish-rotation": {
    ...rotation,
    command: ["rotate", "finish"],
    goal: "end",
    names: "none",
    rollback: "trusts-old-keys",
  },
};
