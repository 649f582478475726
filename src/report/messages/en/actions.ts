// English: the wording of every action, and of where its command is typed. The types of the actions follow from this table.
import { backendActions } from "./findings-backends.ts";
import { commonActions } from "./actions-common.ts";
import { repairActions } from "./repair-errors.ts";
import { rotationErrorActions } from "./rotation-errors.ts";
import { errorActions } from "./actions-errors.ts";
import { findingActions } from "./actions-findings.ts";
import { storedActions } from "./findings-stored.ts";
import { planActions } from "./actions-plans.ts";
import { ownerActions } from "./owners.ts";
import { ownerProcedureActions } from "./actions-owner-procedures.ts";
import { nextActions } from "./actions-next.ts";

export const actions = {
  ...commonActions,
  ...findingActions,
  ...storedActions,
  ...backendActions,
  ...errorActions,
  ...repairActions,
  ...rotationErrorActions,
  ...planActions,
  ...nextActions,
  ...ownerActions,
  ...ownerProcedureActions,
};

export type ActionWords = typeof actions;

export const places = {
  node: (node: string): string => `on ${node}`,
  "each-node": "on each node",
  "control-plane-node": "on a control-plane node",
};

export const nextStep = {
  heading: "Next:",
  joiner: "; then ",
  separator: "; ",
  here: (commands: string): string => `Next: ${commands}`,
  onControlPlane: (commands: string): string => `Next, on a control-plane node: ${commands}`,
};
