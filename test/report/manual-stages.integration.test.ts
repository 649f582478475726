// A running script prints the work that remains in the cluster's API.
import { expect, it } from "vitest";
import { foreignText } from "../../src/core/model/reason.ts";
import { manualStagesEn } from "../../src/report/catalog/manual-steps/en.ts";
import { renderScript } from "../../src/report/script/render-script.ts";
import { needs } from "../support/prerequisites.ts";
import { runScript } from "../support/script-run.ts";
import { unreached, planWith } from "./manual-stages-support.ts";

it("a script prints the section when it has finished, without evaluating it", needs("openssl"), async () => {
  const survey = {
    ...unreached,
    unchecked: [{ what: "$(echo evaluated)\nEND", reason: foreignText("denied") }],
  };
  const script = renderScript(await planWith(survey), { lang: "en" });
  const { code, text } = await runScript(script, ["apply", "--yes"]);
  expect(code).toBe(0);
  expect(text.split(`${manualStagesEn.heading}\n`)[1]).toMatch(
    /\$\(echo evaluated\).*\n +perennial renew\n$/s,
  );
});
