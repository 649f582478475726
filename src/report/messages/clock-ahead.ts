// English and Chinese: the evidence that a clock is far ahead. Findings, diagnoses and notices share this text.
import type { FindingParams } from "../../core/model/finding.ts";
import { formatDate, formatDateIso, spanEn, spanZh } from "../time.ts";

type Ahead = FindingParams["clock-ahead"];

export function clockAheadEn({ by, path, seenAt, now }: Ahead): string {
  const then = {
    file: `before that, this node last wrote a file on ${formatDate(seenAt)} (${path}): it was off since, or its clock is ahead`,
    start: `it was set forward by ${spanEn(now - seenAt)} since this machine was started`,
    hardware: `the hardware clock says ${formatDate(seenAt)}`,
  };
  return `the clock says ${formatDate(now)}, and by it certificates have ended; ${then[by]}`;
}

export function clockAheadZh({ by, path, seenAt, now }: Ahead): string {
  const then = {
    file: `而在此之前，本节点最后一次写文件是 ${formatDateIso(seenAt)}（${path}）：要么此后一直关机，要么时钟偏快`,
    start: `而本机启动以来，时钟被往前调了 ${spanZh(now - seenAt)}`,
    hardware: `而硬件时钟是 ${formatDateIso(seenAt)}`,
  };
  return `本机时钟是 ${formatDateIso(now)}，按此时间有证书已过期；${then[by]}`;
}
