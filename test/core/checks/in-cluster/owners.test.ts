// The generic entries of the table of owners, and the advice of every entry. test/in-cluster-cases covers the products.
import { expect, it } from "vitest";
import type { ObjectMetadata } from "../../../../src/core/checks/in-cluster/facts.ts";
import { ownerTable } from "../../../../src/core/checks/in-cluster/owner-table.ts";
import { findCertificateOwner } from "../../../../src/core/checks/in-cluster/owners.ts";
import { ownerActions } from "../../../../src/report/catalog/owners/advice.ts";
import { actionLines } from "../../../../src/report/text/action-text.ts";
import { toolCommand } from "../../../../src/report/tool-command.ts";
import { hostile } from "../../../report/samples.ts";
import { makeCaller, makeSecret, policyAddress } from "../../../support/in-cluster-facts.ts";

const helm = { managedBy: { tool: "helm", name: "policy" } } as const;
const reference = { apiVersion: "example.com/v1", kind: "Policy", name: "main" };

it.each<[string, Partial<ObjectMetadata>, Partial<ObjectMetadata>, object | null]>([
  ["nothing", {}, {}, null],
  [
    "a reference that is not a controller",
    { ownerReferences: [{ ...reference, isController: false }] },
    {},
    null,
  ],
  ["Helm", helm, {}, { id: "helm", role: "installer", instance: "policy", renewsAutomatically: false }],
  ["Argo CD", {}, { managedBy: { tool: "argo-cd", name: "shop" } }, { id: "argo-cd", role: "installer" }],
  [
    "a controller and Helm",
    { ownerReferences: [{ ...reference, isController: true }] },
    helm,
    { role: "controller", instance: "Policy/main" },
  ],
  [
    "cainjector and Helm",
    helm,
    { annotations: { "cert-manager.io/inject-ca-from-secret": "shop/policy-tls" } },
    { id: "cainjector", role: "controller", renewsAutomatically: false },
  ],
])("finds the owner of objects that name %s", (_, ofSecret, metadata, owner) => {
  const found = findCertificateOwner({
    secret: makeSecret("policy-tls", {}, ofSecret),
    callers: [makeCaller([], { metadata })],
    address: policyAddress,
  });
  expect(found).toEqual(owner && expect.objectContaining(owner));
});

it("does not take metrics-server for the owner of a verified certificate whose Secret is unreadable", () => {
  const metadata = { ...helm, labels: { "app.kubernetes.io/name": "metrics-server" } };
  const ownerId = (skipsVerification: boolean) => {
    const caller = makeCaller([], {
      kind: "apiservice",
      name: "v1beta1.metrics.k8s.io",
      metadata,
      skipsVerification,
    });
    return findCertificateOwner({ secret: null, callers: [caller], address: policyAddress })?.id;
  };
  expect([ownerId(true), ownerId(false)]).toEqual(["metrics-server", "helm"]);
});

it.each(Object.entries(ownerTable))(
  "the advice for %s is escaped, and deletes no CRD and no signing CA",
  (id, { product, role }) => {
    const owner = { id, product, role, instance: `${hostile}/${hostile}`, renewsAutomatically: false };
    const secret = { group: "", resource: "secrets", namespace: hostile, name: hostile };
    const workloads = [{ kind: "deployment", namespace: hostile, name: hostile }] as const;
    const actions = ownerActions({ owner, secret, workloads, address: null, isCa: true }, toolCommand([]));
    expect(actions).not.toEqual([]);
    for (const lang of ["en", "zh"] as const)
      for (const line of actionLines(actions, lang)) expect(line).not.toMatch(/[\p{Cc}\p{Cf}]|undefined/u);
    const deletions = actions.flatMap(({ command = "" }) => (command.includes(" delete ") ? command : []));
    // These webhooks regenerate their CA and publish it themselves.
    expect(deletions.length > 0).toBe(
      ["cert-manager-webhook", "rancher", "longhorn", "kyverno"].includes(id),
    );
    for (const command of deletions.filter((one) => !one.includes(" delete pod ")))
      expect(command).toMatch(/ get .*mktemp .* && .* delete /s);
    expect(deletions.join("\n")).not.toMatch(/crd|customresourcedefinition/);
  },
);

it.each([
  ["vcluster", "KUBECONFIG='/my config' vcluster certs rotate dev -n team --context prod"],
  ["cert-manager", "cmctl renew --kubeconfig '/my config' --context prod -n team dev"],
])("the command of %s selects the cluster that was checked", (id, command) => {
  const owner = {
    id,
    product: id,
    role: "controller",
    instance: "team/dev",
    renewsAutomatically: true,
  } as const;
  const tool = toolCommand(["--kubeconfig", "/my config", "--context", "prod"]);
  expect(ownerActions({ owner, secret: null, workloads: [], address: null }, tool).at(-1)).toMatchObject({
    command,
  });
});
