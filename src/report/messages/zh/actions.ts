// Chinese: the wording of every action, and of where its command is typed.
import { backendActions } from "./findings-backends.ts";
import type { ActionWords, nextStep as englishNextStep, places as english } from "../en/actions.ts";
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

export const actions: ActionWords = {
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

export const places: typeof english = {
  node: (node) => `在 ${node} 上`,
  "each-node": "在每个节点上",
  "control-plane-node": "在控制平面节点上",
};

export const nextStep: typeof englishNextStep = {
  heading: "下一步：",
  joiner: "；然后 ",
  separator: "；",
  here: (commands) => `下一步：${commands}`,
  onControlPlane: (commands) => `下一步（在控制平面节点上）：${commands}`,
};
