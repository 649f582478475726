// Generates the script's lookup functions for a running node: processes, health checks, expected certificates and etcd access.
import { type Endpoint, type HealthCheck, urlHost } from "../../core/model/cluster/live.ts";
import type {
  RestartStep,
  EtcdAccess,
  VerifyLiveStep,
  ServedExpectation,
} from "../../core/model/plan/live-step.ts";
import type { Plan, Step } from "../../core/model/plan/plan.ts";
import { allSteps } from "../../core/plan/common/steps.ts";
import { containerSelector } from "../runbook/runbook-live.ts";
import { shellQuote } from "../shell.ts";
import { caseFunction, type ScriptNumbering, resolvedNodePath, slotNumber } from "./tables.ts";

export function liveTables(plan: Plan, numbers: ScriptNumbering): readonly string[] {
  const steps = allSteps(plan);
  const restartSteps = steps.filter((step) => step.kind === "bounce");
  const snapshots = steps.filter((step) => step.kind === "snapshot");
  const proofs = steps.filter((step) => step.kind === "prove-live");
  return [
    ...caseFunction("process_of", restartSteps.map(processWords)),
    ...caseFunction(
      "well",
      restartSteps.map(({ health, demands, access }) => [
        conditions([...healthChecks(health, access, plan), ...demandChecks(demands, numbers)]),
      ]),
    ),
    ...caseFunction(
      "live",
      proofs.map((step) => [conditions(proofChecks(step, plan, numbers))]),
    ),
    ...caseFunction(
      "etcd_of",
      snapshots.map(({ access, dataDirectory, walDirectory = "" }) => [
        ...etcdWords(access, dataDirectory, plan),
        `etcd_wal=${shellQuoteOrEmpty(walDirectory)}`,
      ]),
    ),
  ];
}

/** Checks whether the script connects to any IPv6 address. */
export function connectsToIpv6(plan: Plan): boolean {
  return allSteps(plan)
    .flatMap(endpointsOf)
    .some(({ host }) => host.includes(":"));
}

function endpointsOf(step: Step): readonly Endpoint[] {
  if (step.kind === "snapshot") return step.access.endpoints;
  if (step.kind !== "bounce" && step.kind !== "prove-live") return [];
  const presented = [...step.demands.map(({ endpoint }) => endpoint), ...(step.access?.endpoints ?? [])];
  if (step.kind === "bounce") return [...presented, ...endpointsOfCheck(step.health)];
  const healthEndpoints = step.health.flatMap(({ check }) => endpointsOfCheck(check));
  return [...presented, ...healthEndpoints, ...(step.api === null ? [] : [step.api.endpoint])];
}

function endpointsOfCheck(check: HealthCheck): readonly Endpoint[] {
  return check.form === "http" ? [check.endpoint] : [];
}

function processWords(step: RestartStep): readonly string[] {
  const { when, graceSeconds, reloadSeconds, timeoutSeconds } = step;
  return [
    `consumer=${shellQuote(containerSelector(step))} when=${when} grace_of=${graceSeconds} reload=${reloadSeconds} timeout=${timeoutSeconds}`,
  ];
}

function conditions(checks: readonly string[]): string {
  return checks.length === 0 ? ":" : checks.join(" && ");
}

function healthChecks(health: HealthCheck, access: EtcdAccess | null, plan: Plan): readonly string[] {
  if (health.form === "http") {
    const { scheme, host, port } = health.endpoint;
    const [api] = allSteps(plan).flatMap((step) => (step.kind === "prove-live" ? (step.api ?? []) : []));
    const user =
      api && scheme === "https"
        ? ` ${shellQuote(resolvedNodePath(api.kubeconfig, plan))} ${shellQuote(api.user)}`
        : "";
    return [`answers ${scheme} ${shellQuote(urlHost(host))} ${port} GET ${shellQuote(health.path)}${user}`];
  }
  const [endpoint] = access?.endpoints ?? [];
  if (health.form === "none" || !endpoint || !access?.client) return [];
  const { certificate, key } = access.client;
  return [
    `etcd_reads ${where(endpoint)} ${shellQuote(resolvedNodePath(certificate, plan))} ${shellQuote(resolvedNodePath(key, plan))}`,
  ];
}

function where({ host, port }: Endpoint): string {
  return `${shellQuote(urlHost(host))} ${port}`;
}

function demandChecks(demands: readonly ServedExpectation[], numbers: ScriptNumbering): readonly string[] {
  return demands.map(({ endpoint, slot, sha256 }) => {
    const wanted =
      slot === null ? shellQuoteOrEmpty(sha256 ?? "") : `"$(slot_print ${slotNumber(numbers, slot)})"`;
    return `serves ${where(endpoint)} ${shellQuoteOrEmpty(endpoint.serverName ?? "")} ${wanted}`;
  });
}

function shellQuoteOrEmpty(text: string): string {
  return text === "" ? "''" : shellQuote(text);
}

function proofChecks(step: VerifyLiveStep, plan: Plan, numbers: ScriptNumbering): readonly string[] {
  const { api } = step;
  return [
    ...demandChecks(step.demands, numbers),
    ...step.health.flatMap(({ check }) => healthChecks(check, step.access, plan)),
    ...(api === null
      ? []
      : [
          `api_write ${shellQuote(resolvedNodePath(api.kubeconfig, plan))} ${shellQuote(api.user)} ${where(api.endpoint)}`,
        ]),
  ];
}

function etcdWords(access: EtcdAccess, dataDirectory: string | null, plan: Plan): readonly string[] {
  const [endpoint] = access.endpoints;
  return [
    `etcd_host=${shellQuoteOrEmpty(endpoint ? urlHost(endpoint.host) : "")} etcd_port=${endpoint?.port ?? 2379} etcd_name=${shellQuote(access.commonName)}`,
    `etcd_ca=${shellQuote(resolvedNodePath(access.authorityCertificate, plan))} etcd_key=${access.authorityKey === null ? "''" : shellQuote(resolvedNodePath(access.authorityKey, plan))}`,
    `etcd_data=${shellQuoteOrEmpty(dataDirectory ?? "")} etcd_spki='${access.serverKeys.filter((key) => /^[0-9a-f]{64}$/.test(key)).join(" ")}'`,
  ];
}
