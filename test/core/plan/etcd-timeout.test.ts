// The timeout of etcd's restart step follows the probes in its manifest.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { parse, stringify } from "yaml";
import { liveSteps } from "../../../src/core/plan/common/live-steps.ts";
import { fixture } from "../../support/fixtures.ts";
import { fakeLiveScan } from "../../support/live-facts.ts";

it.each([
  ["kubeadm's probes", 250, {}],
  ["a probe with the default period", 900, { startupProbe: { failureThreshold: 90, periodSeconds: 0 } }],
  ["a short probe", 120, { startupProbe: { failureThreshold: 2 } }],
  ["only a liveness probe", 630, { startupProbe: undefined, livenessProbe: { initialDelaySeconds: 600 } }],
  ["no probe", 120, { startupProbe: undefined, livenessProbe: undefined }],
  ["a probe that never gives up", 86_400, { startupProbe: { failureThreshold: 2 ** 31 - 1 } }],
])("etcd with %s gets %i s to start", async (_, seconds, probes) => {
  const root = fixture("kubeadm-ha-expired/m1");
  const path = join(root, "etc/kubernetes/manifests/etcd.yaml");
  const pod = parse(readFileSync(path, "utf8")) as { spec: { containers: [object] } };
  Object.assign(pod.spec.containers[0], probes);
  writeFileSync(path, stringify(pod));

  const { facts, live } = await fakeLiveScan(root);
  const changed = new Set(facts.slots.keys());
  const { restartSteps } = liveSteps(facts, { facts: live, takesSnapshot: false }, { changed });
  const timeouts = Object.fromEntries(restartSteps.map((step) => [step.consumer, step.timeoutSeconds]));
  expect(timeouts).toMatchObject({ etcd: seconds, "kube-apiserver": 180 });
});
