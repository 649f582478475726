// A credential plugin that has the terminal and never finishes.
import { expect, it } from "vitest";
import { getKubeSession } from "../../src/cli/options/kube-session.ts";
import type { Io } from "../../src/cli/terminal/io.ts";
import { isStatusLinePaused } from "../../src/cli/terminal/status-line.ts";
import { runPluginProcess } from "../../src/drivers/kubernetes/client/plugin-process.ts";
import { setDeadlines } from "../support/deadlines.ts";

it("names the plugin and its deadline once, then ends it and takes the terminal back", async () => {
  setDeadlines({ waitNotice: 10, credentialPlugin: 1000 });
  const printed: string[] = [];
  const io: Partial<Io> = {
    lang: "en",
    environment: {},
    isInteractive: true,
    signal: new AbortController().signal,
    err: (text) => void printed.push(text),
  };
  const { operator } = getKubeSession(io as Io);
  const result = await runPluginProcess({
    program: "sleep",
    args: ["600"],
    env: process.env,
    readsInput: false,
    operator,
  });
  expect(result).toMatchObject({ failure: { code: "timed-out" } });
  expect(printed).toEqual([expect.stringContaining("up to 1 s for the credential plugin (sleep)")]);
  expect(isStatusLinePaused()).toBe(false);
});
