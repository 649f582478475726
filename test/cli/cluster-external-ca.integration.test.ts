// An external CA with a cluster file, for commands that are killed.
import { existsSync, readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { signAll } from "../support/ca-team.ts";
import { runCli, spawnCli } from "../support/cli.ts";
import { leftovers } from "../support/operator.ts";
import { needs } from "../support/prerequisites.ts";
import {
  ecdsa,
  site,
  requestCsrs,
  install,
  pendingOn,
  eachNode,
  holds,
} from "./cluster-external-ca-support.ts";

describe("three control-plane nodes with an external CA", () => {
  it.each(["pending.after-key:2", "pending.after-record:3", "pending.after-request"])(
    "keep issued CSRs valid when the command is killed at %s and run again",
    needs("openssl"),
    async (at) => {
      const here = site();
      const args = here.words("renew", "apiserver", "--csr-dir", here.team.requests, ...ecdsa);
      expect(await spawnCli(args, { PERENNIAL_FAILPOINT: at })).toMatchObject({ signal: "SIGKILL" });
      const received = existsSync(here.team.requests) ? readdirSync(here.team.requests) : [];
      const before = received.map((name) => readFileSync(join(here.team.requests, name), "utf8"));
      expect(await runCli(args)).toMatchObject({ code: 0, err: "" });
      expect(received.map((name) => readFileSync(join(here.team.requests, name), "utf8"))).toEqual(before);
      signAll(here.team);
      expect(await install(here)).toMatchObject({ code: 0, err: "" });
      for (const { name, root } of eachNode(here)) expect(pendingOn(root, name)).toEqual([]);
    },
  );

  it.each(["run.after-issue", "run.after-all-staged", "run.after-effect:2", "pending.after-remove-record:2"])(
    "are finished by resume when the installing run is killed at %s",
    needs("openssl"),
    async (at) => {
      const here = site();
      await requestCsrs(here, "apiserver", ...ecdsa);
      signAll(here.team);
      const args = here.words("renew", "--signed", here.team.answers, "--yes");
      expect(await spawnCli(args, { PERENNIAL_FAILPOINT: at })).toMatchObject({ signal: "SIGKILL" });
      expect(await runCli(here.words("resume"))).toMatchObject({ code: 0, err: "" });
      for (const { name, root } of eachNode(here)) {
        expect(holds(root, join(here.team.answers, `${name}.apiserver.crt`))).toBe(true);
        expect(pendingOn(root, name)).toEqual([]);
        expect(leftovers(root)).toEqual([]);
      }
    },
  );
});
