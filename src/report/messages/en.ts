// The English message catalog.
import { check } from "./en/check.ts";
import { copies } from "./en/copies.ts";
import { errors } from "./en/errors.ts";
import { findings } from "./en/findings.ts";
import { findingsMany } from "./en/findings-many.ts";
import { inClusterCheck } from "./en/in-cluster-check.ts";
import { inspect } from "./en/inspect.ts";
import { live } from "./en/live.ts";
import { actions, nextStep, places } from "./en/actions.ts";
import { plan } from "./en/plan.ts";
import { refusals } from "./en/refusals.ts";
import { repair } from "./en/repair.ts";
import { runbook } from "./en/runbook.ts";
import { runs } from "./en/runs.ts";
import { stages } from "./en/stages.ts";
import { phases, steps } from "./en/steps.ts";
import { reasonWords } from "./en/details.ts";

/** All English messages. Those behind getters load on first use, because the `check` bundle omits them (scripts/bundle.mjs). */
export const en = {
  check,
  errors,
  findings,
  findingsMany,
  actions,
  nextStep,
  places,
  reasons: reasonWords,
  get copies() {
    return copies;
  },
  get inClusterCheck() {
    return inClusterCheck;
  },
  get inspect() {
    return inspect;
  },
  get live() {
    return live;
  },
  get plan() {
    return plan;
  },
  get refusals() {
    return refusals;
  },
  get repair() {
    return repair;
  },
  get runbook() {
    return runbook;
  },
  get runs() {
    return runs;
  },
  get stages() {
    return stages;
  },
  get phases() {
    return phases;
  },
  get steps() {
    return steps;
  },
};
