// An SSH failure that several nodes have in common is printed once.
import { expect, it } from "vitest";
import { AppError, type CodedError } from "../../src/core/model/errors.ts";
import { foreignText, noReason } from "../../src/core/model/reason.ts";
import { refuseUnreachableNode } from "../../src/core/plan/common/plan-nodes.ts";
import { renderError } from "../../src/report/text/error-text.ts";

const unreachable = (host: string, reason: "refused" | "timeout"): CodedError => ({
  code: "host-unreachable",
  params: { host, reason, detail: foreignText(`connect to ${host}`) },
});
const changed = (host: string): CodedError => ({
  code: "host-key-changed",
  params: { host, address: host, keyType: "ssh-ed25519", fingerprint: `SHA256:${host}`, file: null, line: 0 },
});

it("merges only the nodes with the same cause, and never changed host keys", () => {
  const errors = {
    m1: unreachable("m1", "refused"),
    m2: unreachable("m2", "timeout"),
    m3: unreachable("m3", "refused"),
    w1: changed("w1"),
    w2: changed("w2"),
  };
  const refusals = Object.entries(errors).map(([node, error]) =>
    refuseUnreachableNode({ node, reason: noReason, error }),
  );
  const { error, hint } = renderError(new AppError("refused", { refusals }), "en");
  expect(error.match(/(?<=failed to connect to )[^:]+/g)).toEqual(["m1, m3", "m2", "w1", "w2"]);
  expect(hint.filter((line) => line.includes("ssh -v"))).toHaveLength(2);
});
