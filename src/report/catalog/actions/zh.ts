// Chinese: the wording of every action, and of where its command is typed.
import { commonWords } from "../common/zh.ts";
import { errorTopics } from "../errors/zh.ts";
import { findingTopics } from "../findings/zh.ts";
import { hostedWords } from "../hosted/zh.ts";
import { nextStepWords } from "../next-step/zh.ts";
import { noticesWords } from "../notices/zh.ts";
import { obstaclesWords } from "../obstacles/zh.ts";
import { ownersWords } from "../owners/zh.ts";
import { refusalTopics } from "../refusals/zh.ts";
import { reissueWords } from "../reissue/zh.ts";
import { remediesWords } from "../remedies/zh.ts";
import { rotationWords } from "../rotation/zh.ts";
import { stagesWords } from "../stages/zh.ts";
import { collectActions } from "../topic.ts";
import type { ActionWords, nextStep as englishNextStep, places as english } from "./en.ts";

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

export const actions: ActionWords = collectActions(topics);

export const places: typeof english = {
  node: (node) => `在 ${node} 上`,
  "each-node": "在每个节点上",
  "control-plane-node": "在控制平面节点上",
};

export const nextStep: typeof englishNextStep = {
  remaining: "仍有以下问题：",
  verify: (command) => `检查运行中的进程：${command}`,
  heading: "下一步：",
  joiner: "；然后 ",
  separator: "；",
  here: (commands) => `下一步：${commands}`,
  onControlPlane: (commands) => `下一步（在控制平面节点上）：${commands}`,
};
