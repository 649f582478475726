// The Simplified Chinese message catalog.
import type { en } from "./en.ts";
import { check } from "./zh/check.ts";
import { errors } from "./zh/errors.ts";
import { findings } from "./zh/findings.ts";
import { findingsMany } from "./zh/findings-many.ts";
import { copies } from "./zh/copies.ts";
import { inClusterCheck } from "./zh/in-cluster-check.ts";
import { inspect } from "./zh/inspect.ts";
import { live } from "./zh/live.ts";
import { actions, nextStep, places } from "./zh/actions.ts";
import { plan } from "./zh/plan.ts";
import { refusals } from "./zh/refusals.ts";
import { repair } from "./zh/repair.ts";
import { runbook } from "./zh/runbook.ts";
import { runs } from "./zh/runs.ts";
import { stages } from "./zh/stages.ts";
import { phases, steps } from "./zh/steps.ts";
import { reasonWords } from "./zh/details.ts";

export const zh: typeof en = {
  check,
  errors,
  findings,
  findingsMany,
  actions,
  nextStep,
  places,
  reasons: reasonWords,
  copies,
  inClusterCheck,
  inspect,
  live,
  plan,
  refusals,
  repair,
  runbook,
  runs,
  phases,
  stages,
  steps,
};
