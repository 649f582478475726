// Renders the Prometheus alerting rules for `check -o prometheus` (also in deploy/alerts.yaml) and for the daemon.
import type { Language } from "../language.ts";
import type { AlertRule } from "./alerts/alert-rule.ts";
import {
  listExpiryRules,
  listFindingRules,
  listFreshnessRules,
  partlyCheckedRule,
  type RuleScope,
  unreadClusterRule,
} from "./alerts/check-rules.ts";
import { clusterTarget, daemonRules } from "./alerts/daemon-rules.ts";
import { listInClusterRules } from "./alerts/in-cluster-rules.ts";
import { toPerClusterRules } from "./alerts/per-cluster-rules.ts";
import { timerRules } from "./alerts/timer-rules.ts";

/** The values of `serve --print-rules`. */
export const daemonRulesForms = [
  "prometheus",
  "kubernetes",
  "per-cluster",
  "kubernetes-per-cluster",
] as const;

/**
 * The output form of the rules. `check` covers the metrics of the systemd timers, `prometheus` those of the daemon, and
 * `kubernetes` wraps the daemon's rules in a PrometheusRule for the Prometheus operator. The `per-cluster` forms page once for
 * a cluster instead of once for each certificate.
 */
export type RulesForm = "check" | (typeof daemonRulesForms)[number];

/** Renders the alerting rules as YAML. */
export function renderAlertRules(form: RulesForm, lang: Language): string {
  const groups = [
    "groups:",
    "  - name: perennial",
    "    rules:",
    ...listRules(form).flatMap((rule) => renderRule(rule, lang)),
  ];
  if (!form.startsWith("kubernetes")) return `${groups.join("\n")}\n`;
  const head = [
    "apiVersion: monitoring.coreos.com/v1",
    "kind: PrometheusRule",
    "metadata:",
    "  name: perennial",
    "spec:",
  ];
  return `${[...head, ...groups.map((line) => `  ${line}`)].join("\n")}\n`;
}

function listRules(form: RulesForm): readonly AlertRule[] {
  // kubeadm names every cluster `kubernetes`, so the name that `check` reports is unique only on one instance.
  // The daemon's replicas are different instances that export the same clusters.
  const scope: RuleScope =
    form === "check"
      ? { by: "cluster, instance", hasReplicas: false, target: "" }
      : { by: "cluster", hasReplicas: true, target: clusterTarget };
  const rules = [
    ...listExpiryRules(scope),
    ...listInClusterRules(scope),
    ...listFindingRules(scope),
    ...listFreshnessRules(scope),
    ...(form === "check" ? [unreadClusterRule, partlyCheckedRule, ...timerRules] : daemonRules),
  ];
  return form.endsWith("per-cluster") ? toPerClusterRules(rules) : rules;
}

function renderRule(rule: AlertRule, lang: Language): readonly string[] {
  const description = rule.description.map((line) => (typeof line === "string" ? line : line[lang]));
  return [
    `      - alert: ${rule.alert}`,
    `        expr: ${rule.expr}`,
    `        for: ${rule.for}`,
    `        labels: { severity: ${rule.severity} }`,
    "        annotations:",
    `          summary: ${JSON.stringify(rule.summary[lang])}`,
    `          description: ${JSON.stringify(description.join("\n"))}`,
  ];
}
