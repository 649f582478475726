// Over SSH, a kubeconfig in a user's home cannot always be written, for example if root owns it. It must not stop a renewal.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { planWithoutUnwritable } from "../../src/app/operations/renew/plan.ts";
import { preflightFiles } from "../../src/app/operations/run/file-preflight.ts";
import { AppError } from "../../src/core/model/errors.ts";
import type { Plan, RenewRequest } from "../../src/core/model/plan/plan.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import { buildPlan } from "../../src/core/plan/renew/build.ts";
import { findSkippedCertificates } from "../../src/core/plan/renew/skipped-certificates.ts";
import { openFileStore } from "../../src/drivers/files/store.ts";
import { adviseError } from "../../src/report/catalog/errors/advice.ts";
import { toolCommand } from "../../src/report/tool-command.ts";
import { authorityIn, controlPlane, day, today } from "../support/control-plane.ts";
import { fakeLiveScan } from "../support/live-facts.ts";
import { renewRequest } from "../support/renew-request.ts";
import { expiredClient, kubeconfigFor, put } from "../support/unlisted-leaves.ts";

const unsafeDirectories = [{ path: "/home/ops", uid: "1000", gid: "100", mode: "750" }];

async function planWithHomes(
  request: Partial<RenewRequest>,
  { isOutdated = false, hasApiWork = false } = {},
) {
  const root = await controlPlane();
  const subject = { commonName: "kubernetes-admin", organizations: ["kubeadm:cluster-admins"] };
  const copy = isOutdated
    ? kubeconfigFor(root, await expiredClient(authorityIn(root, "ca"), subject))
    : readFileSync(join(root, "etc/kubernetes/admin.conf"));
  put(root, "home/ops/.kube/config", copy);
  const own = await expiredClient(authorityIn(root, "ca"), { notAfter: today + 300 * day });
  put(root, "home/dev/.kube/config", kubeconfigFor(root, own));
  const { facts } = await fakeLiveScan(root, today, "m1");
  const store = openFileStore({ root, node: "m1", allowLinksTo: [] });
  const params = { operation: "open-directory", cause: foreignText("x"), unsafeDirectories };
  const preflight = async ({ path }: { readonly path: string }) =>
    path.startsWith("/home/") ? new AppError("store-write-failed", { ...params, address: path }) : null;
  const stores = new Map([["m1", { ...store, preflight }]]);
  const errors: AppError[] = [];
  const plan = await planWithoutUnwritable(
    facts,
    stores,
    {
      build: (from) => buildPlan(from, { ...renewRequest, ...request }, { toolVersion: "0", root: "/" }),
      addStages: async (from): Promise<Plan> => (hasApiWork ? { ...from, stages: [] } : from),
    },
    (found) => errors.push(...found),
  );
  store.close();
  return { plan, stores, errors };
}

it.each([
  [{ all: true }, ["m1/home/ops/.kube/config"]],
  [{ all: true, authorities: ["ca"] }, ["m1/home/dev/.kube/config", "m1/home/ops/.kube/config"]],
])("skips and reports the kubeconfigs in users' homes for %j", async (request, skipped) => {
  const { plan, stores, errors } = await planWithHomes(request);
  await expect(preflightFiles(plan, stores)).resolves.toBeUndefined();
  expect(plan.decisions).toContainEqual(expect.objectContaining({ slot: "m1/admin.conf", action: "renew" }));
  expect(findSkippedCertificates(plan).map(({ decision }) => decision.slot)).toEqual(skipped);
  expect(errors).toMatchObject([{ params: { unsafeDirectories } }]);
});

it("skips an outdated copy if only the API needs changes, and reports the failure if nothing does", async () => {
  const staged = await planWithHomes({}, { isOutdated: true, hasApiWork: true });
  await expect(preflightFiles(staged.plan, staged.stores)).resolves.toBeUndefined();
  expect(staged.errors).toMatchObject([{ params: { unsafeDirectories } }]);

  const { plan, stores } = await planWithHomes({}, { isOutdated: true });
  await expect(preflightFiles(plan, stores)).rejects.toMatchObject({ params: { unsafeDirectories } });
});

it("stops before the first write if the original of such a copy was named", async () => {
  const { plan, stores } = await planWithHomes({ names: ["admin.conf"] });
  await expect(preflightFiles(plan, stores)).rejects.toMatchObject({ params: { unsafeDirectories } });
});

it("advises the directories of all nodes at once, and restores their group", async () => {
  const { plan } = await planWithHomes({ names: ["admin.conf"] });
  const addresses = ["m1", "m2"].map((node) => `file:${node}:/home/ops/.kube/config`);
  const guards = addresses.map((address) => ({ ...plan.guards[0]!, address, use: "written" as const }));
  const params = { operation: "open-directory", cause: foreignText("x"), unsafeDirectories };
  const stores = new Map(
    addresses.map((address, index) => [
      `m${index + 1}`,
      { preflight: async () => new AppError("store-write-failed", { ...params, address }) },
    ]),
  );

  const actions = await preflightFiles({ guards }, stores).catch((error: AppError) =>
    adviseError(error, toolCommand(["-f", "cluster.yaml"])),
  );

  const command = "chmod 750 /home/ops && chown 1000:100 /home/ops";
  expect(actions).toMatchObject([
    { code: "take-directory", runOn: { node: "m1" } },
    { code: "take-directory", runOn: { node: "m2" } },
    { code: "repeat-once-writable" },
    { code: "return-directory", runOn: { node: "m1" }, command },
    { code: "return-directory", runOn: { node: "m2" }, command },
  ]);
});
