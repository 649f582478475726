// The advice about kubeconfigs on other machines names a cluster file that can work there.
import { expect, it } from "vitest";
import type { Place } from "../../src/app/target/place.ts";
import { kubeconfigHint } from "../../src/cli/operation/kubeconfig-hint.ts";
import { cliEn } from "../../src/report/catalog/cli/en.ts";

const remote = { root: "/" } as Place;
const local = { isLocal: true, root: "/" } as Place;

it("repeats a cluster file whose nodes are all reached over SSH", () => {
  expect(kubeconfigHint("/srv/prod.yaml", { places: [remote] }, "en")).toBe(
    cliEn.access.afterRenewal("perennial kubeconfig refresh -f /srv/prod.yaml"),
  );
});

it.each(["/root/prod.yaml", undefined])("asks for another cluster file on a node (-f %s)", (file) => {
  expect(kubeconfigHint(file, { places: [remote, local] }, "en")).toBe(
    cliEn.access.afterRenewalOnNode("perennial kubeconfig refresh -f cluster.yaml"),
  );
});
