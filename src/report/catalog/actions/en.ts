// English: the wording of every action, and of where its command is typed. The types of the actions follow from this table.
import { commonWords } from "../common/en.ts";
import { errorTopics } from "../errors/en.ts";
import { findingTopics } from "../findings/en.ts";
import { hostedWords } from "../hosted/en.ts";
import { nextStepWords } from "../next-step/en.ts";
import { noticesWords } from "../notices/en.ts";
import { obstaclesWords } from "../obstacles/en.ts";
import { ownersWords } from "../owners/en.ts";
import { refusalTopics } from "../refusals/en.ts";
import { reissueWords } from "../reissue/en.ts";
import { remediesWords } from "../remedies/en.ts";
import { rotationWords } from "../rotation/en.ts";
import { stagesWords } from "../stages/en.ts";
import { collectActions } from "../topic.ts";

export const topics = [
  ...findingTopics,
  ...errorTopics,
  ...refusalTopics,
  commonWords,
  hostedWords,
  nextStepWords,
  noticesWords,
  obstaclesWords,
  ownersWords,
  reissueWords,
  remediesWords,
  rotationWords,
  stagesWords,
] as const;

export const actions = collectActions(topics);

export type ActionWords = typeof actions;

export const places = {
  node: (node: string): string => `on ${node}`,
  "each-node": "on each node",
  "control-plane-node": "on a control-plane node",
};

export const nextStep = {
  heading: "Next:",
  remaining: "These problems remain:",
  verify: (command: string): string => `To check the running processes: ${command}`,
  joiner: "; then ",
  separator: "; ",
  here: (commands: string): string => `Next: ${commands}`,
  onControlPlane: (commands: string): string => `Next, on a control-plane node: ${commands}`,
};
