// A copy of admin.conf receives the administrator's key, so a local user must not be able to imitate one.
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { buildPlan } from "../../src/core/plan/renew/build.ts";
import { authorityIn, controlPlane, today } from "../support/control-plane.ts";
import { fakeLiveScan } from "../support/live-facts.ts";
import { renewRequest } from "../support/renew-request.ts";
import { expiredClient, kubeconfigFor, put } from "../support/unlisted-leaves.ts";

const administrator = { commonName: "kubernetes-admin", organizations: ["kubeadm:cluster-admins"] };
const keyLine = /client-key-data: .*/;

it.each(["present", "missing"])("updates only a copy with the key if admin.conf is %s", async (state) => {
  const root = await controlPlane();
  const original = join(root, "etc/kubernetes/admin.conf");
  const admin = readFileSync(original, "utf8");
  const imitation = kubeconfigFor(
    root,
    await expiredClient(authorityIn(root, "front-proxy-ca"), administrator),
  );
  const homes = {
    genuine: admin,
    "other-key": admin.replace(keyLine, keyLine.exec(imitation)![0]),
    "no-key": admin.replace(keyLine, ""),
    "roots-key": admin.replace(keyLine, "client-key: /root/admin.key"),
    "other-issuer": imitation,
  };
  put(root, "root/admin.key", Buffer.from(keyLine.exec(admin)![0].split(" ")[1]!, "base64"));
  for (const [user, text] of Object.entries(homes)) put(root, `home/${user}/.kube/config`, text);
  if (state === "missing") rmSync(original);

  const { facts } = await fakeLiveScan(root, today, "m1");
  const plan = buildPlan(facts, { ...renewRequest, all: true }, { toolVersion: "0", root: "/" });

  const written = plan.guards.flatMap(({ use, address }) => (use === "written" ? address : []));
  expect(written.filter((address) => address.includes("/home/"))).toEqual([
    "file:m1:/home/genuine/.kube/config",
  ]);
});

it.each([
  ["root", true],
  ["home/ops", false],
])("recreates admin.conf from the settings in /%s/.kube/config: %s", async (home, isBase) => {
  const root = await controlPlane();
  const original = join(root, "etc/kubernetes/admin.conf");
  put(root, `${home}/.kube/config`, readFileSync(original));
  rmSync(original);

  const { facts } = await fakeLiveScan(root, today, "m1");
  const plan = buildPlan(facts, renewRequest, { toolVersion: "0", root: "/" });

  expect(JSON.stringify(plan).includes(`"from":"file:m1:/${home}/.kube/config"`)).toBe(isBase);
  expect(plan.guards).toContainEqual(
    expect.objectContaining({ address: "file:m1:/etc/kubernetes/admin.conf", use: "written" }),
  );
});
