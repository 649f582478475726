// The English message catalog.
import { actions, nextStep, places } from "./actions/en.ts";
import { check } from "./check/en.ts";
import { copies } from "./copy-search/en.ts";
import { errors } from "./errors/en.ts";
import { findings, findingsMany } from "./findings/en.ts";
import { inClusterCheck } from "./in-cluster/en.ts";
import { inspect } from "./inspect/en.ts";
import { outageEn } from "./phrases/en.ts";
import { plan } from "./plan/en.ts";
import { reasons } from "./reasons/en.ts";
import { terms } from "./reasons/terms-en.ts";
import { reconfiguration } from "./reconfiguration/en.ts";
import { refusals } from "./refusals/en.ts";
import { repair } from "./repair/en.ts";
import { live } from "./restarts/en.ts";
import { outlookEn } from "./rollback/en.ts";
import { runbook } from "./runbook/en.ts";
import { runs } from "./runs/en.ts";
import { stages } from "./stages/en.ts";
import { phases, steps } from "./steps/en.ts";

/** All English messages. Those behind getters load on first use, because the `check` bundle omits them (scripts/bundle.mjs). */
export const en = {
  check,
  errors,
  findings,
  findingsMany,
  refusals,
  actions,
  nextStep,
  places,
  outage: outageEn,
  rollback: outlookEn,
  terms,
  get reasons() {
    return reasons;
  },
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
  get reconfiguration() {
    return reconfiguration;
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
