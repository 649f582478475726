// A run that is resumed after a kill reports the problems that it leaves.
import { it } from "vitest";
import { runCli, spawnCli } from "../support/cli.ts";
import { nodeWithoutEtcdKey, expectRemainingKey } from "./remaining-problems-support.ts";

it("resume ends with a problem that its run does not cover", async () => {
  const root = await nodeWithoutEtcdKey();
  await spawnCli(["renew", "apiserver", "--yes", "--root", root], {
    PERENNIAL_FAILPOINT: "run.after-back-up",
  });

  expectRemainingKey((await runCli(["resume", "--root", root])).out, root);
});
