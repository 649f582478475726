// Chinese: the messages of all errors.
import { accessWords } from "../access/zh.ts";
import { archiveWords } from "../archive/zh.ts";
import { clusterAccessWords } from "../cluster-access/zh.ts";
import { configurationWords } from "../configuration/zh.ts";
import { contentWords } from "../content/zh.ts";
import { daemonWords } from "../daemon/zh.ts";
import { hostsWords } from "../hosts/zh.ts";
import { reconfigurationErrorsWords } from "../reconfiguration-errors/zh.ts";
import { repairErrorsWords } from "../repair-errors/zh.ts";
import { rotationErrorsWords } from "../rotation-errors/zh.ts";
import { runFailuresWords } from "../run-failures/zh.ts";
import { runStateWords } from "../run-state/zh.ts";
import { serversWords } from "../servers/zh.ts";
import { storesWords } from "../stores/zh.ts";
import { collectField } from "../topic.ts";
import type { ErrorMessages } from "../types.ts";
import { usageWords } from "../usage/zh.ts";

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
