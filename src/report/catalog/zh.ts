// The Simplified Chinese message catalog.
import { actions, nextStep, places } from "./actions/zh.ts";
import { check } from "./check/zh.ts";
import { copies } from "./copy-search/zh.ts";
import type { en } from "./en.ts";
import { errors } from "./errors/zh.ts";
import { findings, findingsMany } from "./findings/zh.ts";
import { inClusterCheck } from "./in-cluster/zh.ts";
import { inspect } from "./inspect/zh.ts";
import { outageZh } from "./phrases/zh.ts";
import { plan } from "./plan/zh.ts";
import { terms } from "./reasons/terms-zh.ts";
import { reasons } from "./reasons/zh.ts";
import { reconfiguration } from "./reconfiguration/zh.ts";
import { refusals } from "./refusals/zh.ts";
import { repair } from "./repair/zh.ts";
import { live } from "./restarts/zh.ts";
import { outlookZh } from "./rollback/zh.ts";
import { runbook } from "./runbook/zh.ts";
import { runs } from "./runs/zh.ts";
import { stages } from "./stages/zh.ts";
import { phases, steps } from "./steps/zh.ts";

export const zh: typeof en = {
  check,
  errors,
  findings,
  findingsMany,
  actions,
  nextStep,
  places,
  outage: outageZh,
  rollback: outlookZh,
  terms,
  reasons,
  copies,
  inClusterCheck,
  inspect,
  live,
  plan,
  refusals,
  reconfiguration,
  repair,
  runbook,
  runs,
  phases,
  stages,
  steps,
};
