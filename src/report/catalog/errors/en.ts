// English: the messages of all errors.
import { accessWords } from "../access/en.ts";
import { archiveWords } from "../archive/en.ts";
import { clusterAccessWords } from "../cluster-access/en.ts";
import { configurationWords } from "../configuration/en.ts";
import { contentWords } from "../content/en.ts";
import { daemonWords } from "../daemon/en.ts";
import { hostsWords } from "../hosts/en.ts";
import { reconfigurationErrorsWords } from "../reconfiguration-errors/en.ts";
import { repairErrorsWords } from "../repair-errors/en.ts";
import { rotationErrorsWords } from "../rotation-errors/en.ts";
import { runFailuresWords } from "../run-failures/en.ts";
import { runStateWords } from "../run-state/en.ts";
import { serversWords } from "../servers/en.ts";
import { storesWords } from "../stores/en.ts";
import { collectField } from "../topic.ts";
import type { ErrorMessages } from "../types.ts";
import { usageWords } from "../usage/en.ts";

export const errorTopics = [
  accessWords,
  archiveWords,
  clusterAccessWords,
  configurationWords,
  contentWords,
  daemonWords,
  hostsWords,
  reconfigurationErrorsWords,
  repairErrorsWords,
  rotationErrorsWords,
  runFailuresWords,
  runStateWords,
  serversWords,
  storesWords,
  usageWords,
] as const;

export const errors: ErrorMessages = collectField(errorTopics, "errors", "message");
