// A generated script renews the kubelet's serving certificate.
import { describe, expect, it } from "vitest";
import { on } from "../support/operator.ts";
import { needs } from "../support/prerequisites.ts";
import { runScript } from "../support/script-run.ts";
import { selfSignedNode, expectSelfSigned } from "./kubelet-serving-support.ts";

describe("an expired self-signed serving certificate", () => {
  it("is renewed by the script", needs("openssl"), async () => {
    const root = await selfSignedNode();
    const { code, text } = await runScript((await on(root, "plan", "--script")).out, ["apply", "--yes"]);
    expect(code, text).toBe(0);
    expectSelfSigned(root);
  });
});
