// Advice for a control plane that is hosted in an API never includes a command to run on a node.
import { describe, expect, it } from "vitest";
import { addressAt } from "../../src/core/model/address.ts";
import type { AnyFinding } from "../../src/core/model/checks/finding.ts";
import { AppError } from "../../src/core/model/errors.ts";
import { makeReason } from "../../src/core/model/reason.ts";
import { renderFinding, renderFindingGroups } from "../../src/report/text/checks/finding-text.ts";
import { formatError } from "../../src/report/text/error-text.ts";
import { finding, validAt } from "./check-samples.ts";
import { findingSamples } from "./samples.ts";

const again = ["--profile", "hosted-mesh", "--set", "mesh=toy"];
const context = { at: validAt, nodes: ["toy"], root: "/", runsWorkloads: true, targetArgs: again } as const;

function inSecret(one: AnyFinding, path = "/mesh/secrets/toy-kube-certs/apiserver.crt"): AnyFinding {
  return { ...one, address: addressAt({ node: "toy", storesObjects: true }, path) };
}

const samples = Object.entries(findingSamples("text")).map(([code, params]) =>
  // Object.entries returns the codes as strings.
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  inSecret(finding(code as AnyFinding["code"], params as never) as AnyFinding),
);

/** Findings that only nodes, their files or a cluster file can have. */
const ofNodes = new Set([
  "node-unreachable",
  "authority-differs-between-nodes",
  "old-authority-trusted",
  "etcd-cluster-unwell",
  "node-not-ready",
  "renewed-elsewhere",
  "rotation-change-missing",
  "rotation-open",
  "run-unfinished",
  "run-locked",
  "runs-unreadable",
  "journal-unreadable",
]);

describe.each(["en", "zh"] as const)("advice for a control plane in an API (%s)", (lang) => {
  it("advises only this tool and kubectl, for one finding or for several", () => {
    const actions = samples
      .filter(({ code }) => !ofNodes.has(code))
      .flatMap((one) => [
        ...renderFinding(one, context, lang).actions,
        ...renderFindingGroups([one, one], context, lang).flatMap((group) => group.actions),
      ]);
    const commands = actions.flatMap(({ command }) => command ?? []);
    expect(commands.filter((command) => !/^(?:perennial|kubectl) /.test(command))).toEqual([]);
    expect(commands.length).toBeGreaterThan(samples.length / 2);
    expect(actions.filter(({ runOn }) => runOn.place !== "here")).toEqual([]);
  });

  it("keeps the renewal when the name of the context contains the word node", () => {
    const expired = inSecret(finding("certificate-expired", { notAfter: validAt - 1 }));
    const { actions } = renderFinding(
      expired,
      { ...context, targetArgs: [...again, "--context", "single-node"] },
      lang,
    );
    expect(actions.map(({ command }) => command)).toEqual([
      "perennial renew apiserver --profile hosted-mesh --set mesh=toy --context single-node",
    ]);
  });

  it("restarts and reads its workloads with kubectl", () => {
    const old = samples.find(({ code }) => code === "process-holds-old");
    const { next } = renderFinding(inSecret(old!, "/mesh/deployments/web"), context, lang);
    expect(next.at(-1)).toContain("kubectl -n mesh rollout restart deployments/web");
  });

  it("explains how to make an immutable Secret mutable", () => {
    const address = "file:toy:/mesh/secrets/toy-kube-certs/apiserver.crt";
    const cause = makeReason("immutable", { name: "secrets/toy-kube-certs" });
    const error = new AppError("store-write-failed", { address, operation: "write", cause, isInApi: true });
    const reported = formatError(error, lang, again);
    expect(reported).toContain(
      `kubectl -n mesh get secrets/toy-kube-certs -o json | grep -v '"immutable": true' | kubectl replace --force -f -`,
    );
    expect(reported).not.toContain("lsattr");
  });
});
