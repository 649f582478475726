// Reports how many of the requested keys have been generated.
import type { KeyGenerator } from "../../engine/ports/environment.ts";
import { createTaskCounter } from "./activities.ts";

/** Only RSA keys take long enough to be worth reporting. */
export function withKeyProgress<G extends KeyGenerator>(generator: G): G {
  const count = createTaskCounter({ kind: "new-keys" });
  const generate: KeyGenerator["generate"] = (spec) =>
    spec.kind === "rsa" ? count(() => generator.generate(spec)) : generator.generate(spec);
  return { ...generator, generate };
}
