// Runs test commands with the process-control shell functions of `plan --script`.
import { spawn } from "node:child_process";
import { common, scriptBase } from "../../../../src/core/shell/shell.gen.ts";
import { scriptMessages } from "../../../../src/report/script/messages.ts";
import { shellLive } from "../../../../src/report/script/render-script.ts";
import { shellQuote } from "../../../../src/report/shell.ts";

export interface ScriptEnd {
  readonly code: number | null;
  readonly out: string;
}

/** Runs `commands` under dash, with `folder` as the working directory and the script's root. */
export function inScript(
  commands: string,
  directory: string,
  environment: Readonly<Record<string, string>>,
): Promise<ScriptEnd> {
  const messages = Object.entries(scriptMessages("en")).map(
    ([name, text]) => `t_${name}=${shellQuote(text)}`,
  );
  const text = [
    "set -u",
    ...messages,
    `ROOT='${directory}' W='${directory}'`,
    common,
    scriptBase,
    ...shellLive,
    commands,
  ];
  const child = spawn("dash", ["-c", text.join("\n")], {
    env: { PATH: process.env["PATH"] ?? "", ...environment },
    stdio: ["ignore", "pipe", "pipe"],
  });
  const chunks: Buffer[] = [];
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (chunk: Buffer) => void chunks.push(chunk));
  return new Promise((done) => {
    child.once("close", (code) => done({ code, out: Buffer.concat(chunks).toString() }));
  });
}
