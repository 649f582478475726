// Renders the advice for every code with sample parameters. A new code without a sample is a compile error.
// Object.entries returns the codes as plain strings, which makes type assertions necessary.
/* oxlint-disable typescript/no-unsafe-type-assertion */
import { addressAt } from "../../src/core/model/address.ts";
import type { OtherFault, DiagnosisStep } from "../../src/core/model/checks/diagnosis.ts";
import type { AnyFinding, FindingCode } from "../../src/core/model/checks/finding.ts";
import { AppError, type ErrorCode, type ErrorParams } from "../../src/core/model/errors.ts";
import { decodeRefusal } from "../../src/core/model/plan/decode-refusal.ts";
import type { ManualStep } from "../../src/core/model/plan/manual-step.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import { renewalOfDue } from "../../src/core/plan/next-step/trial-renewal.ts";
import { stepCommand } from "../../src/report/catalog/diagnose-steps/advice.ts";
import { otherFaultsEn } from "../../src/report/catalog/diagnose-steps/en.ts";
import { diagnoseEn } from "../../src/report/catalog/diagnose/en.ts";
import { diagnoseZh } from "../../src/report/catalog/diagnose/zh.ts";
import { hasHostedAdvice } from "../../src/report/catalog/hosted/advice.ts";
import { adviseNotice } from "../../src/report/catalog/notices/advice.ts";
import { prepareForDisplay } from "../../src/report/display-data.ts";
import type { Language } from "../../src/report/language.ts";
import { manualCommands, manualUndo } from "../../src/report/manual-steps.ts";
import { messageForCode } from "../../src/report/message-for-code.ts";
import { messagesFor } from "../../src/report/messages.ts";
import { actionLines } from "../../src/report/text/action-text.ts";
import { renderFinding } from "../../src/report/text/checks/finding-text.ts";
import { renderError, renderRefusal } from "../../src/report/text/error-text.ts";
import { toolCommand } from "../../src/report/tool-command.ts";
import { finding, validAt } from "../report/check-samples.ts";
import { rotationRefusalSamples } from "../report/rotation-samples.ts";
import { errorSamples, findingSamples, planSamples, refusalCodes } from "../report/samples.ts";
import { advisedIn, headOf } from "./advised-commands.ts";

/** Additional parameters with which an error recommends different commands than its sample does. */
const errorBranches: { readonly [C in ErrorCode]?: readonly Partial<ErrorParams[C]>[] } = {
  "api-refused": [{ status: 401 }, { status: 500 }],
  "kubeconfig-test-failed": [{ otherServer: { url: "x", cluster: "x", path: "x" } }],
  "approval-needed": [{ typed: "apply x", digest: "x" }],
  "bounce-failed": [{ manifestCopies: ["/x/y/z"] }],
  declined: [{ isOneOfSeveral: true }],
  "endpoint-not-ready": [{ problem: "command-failed" }, { problem: "unreachable" }],
  "gate-refused": [
    { objections: [{ code: "member-unreachable", node: "x", reason: foreignText("x") }] },
    { objections: [{ code: "member-unknown", memberId: "1", name: "x" }] },
  ],
  "job-not-started": [{ image: "" }],
  "listen-failed": [{ cause: "EADDRINUSE" }],
  locked: [{ canFollow: true }],
  "not-a-node": [{ cause: "x" }],
  "not-now": [{ why: "nothing-due" }],
  "outside-window": [{ run: "x" }],
  "place-unknown": [{ known: [] }],
  "recipient-invalid": [{ problem: "identity" }],
  "request-refused": [{ fault: "not-signed-in" }, { fault: "host" }],
  "rollback-refused": [{ later: ["x"], isOpen: true }],
  "rotation-refused": rotationRefusalSamples("x"),
  "run-unknown": [{ run: "last" }],
  "snapshot-failed": [{ isAlone: true }],
  "store-write-failed": [
    { cause: foreignText("EPERM") },
    { operation: "open-directory", cause: foreignText("ENOENT") },
  ],
};

/** The `detail` values that select different advice for a refusal. */
const details = ["x", "sa", "not-allowed", "unit-masked", "present-key"];

const renewal = renewalOfDue(30 * 86_400);

const steps: {
  readonly [C in Exclude<DiagnosisStep["code"], "other-fault">]: Omit<
    Extract<DiagnosisStep, { code: C }>,
    "code"
  >;
} = {
  none: {},
  renew: { slots: [], sans: [] },
  recreate: { authority: "x", renewal: { ...renewal, recreatedAuthorities: ["x"] } },
  replace: {
    repair: {
      code: "repair-files",
      repairs: [{ code: "move-aside", file: { node: "m1", path: "/x" } }],
      renewal,
    },
  },
  request: {},
  init: { members: 3 },
  run: {},
  "as-root": {},
  authority: { authorities: ["x"], renewal: { ...renewal, authorities: ["x"] } },
  find: { path: "/x" },
  check: {},
  "check-there": {},
  "other-host": { host: "x" },
  address: { address: "x" },
  copies: { names: ["x"] },
  "client-config": {},
  owner: { title: "x", run: ["systemctl restart x"] },
  verify: {},
  "verify-there": {},
  restart: { components: ["x"], targets: [{ kind: "docker", name: "x" }] },
  "sync-clock": {},
  clock: {},
  "compare-clock": {},
  diagnose: {},
  "diagnose-writer": {},
  "add-name-there": { name: "x" },
  requestheader: {},
  "kubelet-access": {},
  "proxy-settings": {},
  "join-url": {},
  "compare-nodes": {},
  "move-leftover": { path: "/x" },
  inspect: { target: "x" },
  listeners: {},
  secrets: { namespace: "x" },
  "api-services": {},
  "check-backends": {},
  "next-step": {},
  webhooks: {},
  "oldest-pods": {},
  nodes: {},
  identity: {},
  requests: {},
  "migrate-kubelets": {},
  "enable-serving-requests": { path: "/x", unit: "x", isAppendable: true, isKubeadm: true },
  "bootstrap-token": { path: "/x", unit: "x", isKubeadm: false },
  "discovery-file": {},
  "change-address": {
    lost: [{ node: "x", address: "192.0.2.1", component: "etcd", candidates: ["192.0.2.2"] }],
    authorities: [],
    unread: null,
  },
  "replace-server": { paths: ["/x"], former: "192.0.2.1", now: "192.0.2.2", consumers: ["x"] },
  "add-key-identifiers": { authorities: ["x"] },
  "plugin-pods": {},
  join: { isForCerts: false },
  "service-account-keys": { paths: ["/x"] },
  "container-log": { component: "x" },
  "unit-log": { unit: "x", isMeant: true },
  "renew-there": { host: "x" },
  kubeconfig: { from: "/x", to: "/x" },
  "restart-platform": { component: "x" },
  mesh: { mesh: "x" },
  meshes: {},
  unpack: { path: "x", form: { form: "xz", isPacked: false } },
};

const allSteps: readonly DiagnosisStep[] = [
  ...Object.entries(steps).map(([code, rest]) => ({ code, ...rest }) as DiagnosisStep),
  ...Object.keys(otherFaultsEn).map((fault): DiagnosisStep => ({
    code: "other-fault",
    fault: fault as OtherFault,
  })),
];
const nameOf = (step: DiagnosisStep): string => (step.code === "other-fault" ? step.fault : step.code);

const manualSteps = (["config-map", "cluster-credential"] as const).map(
  (store) =>
    ({
      store,
      certificate: "x",
      key: "x",
      cluster: "x",
      files: { certificate: "/x", key: "/x" },
    }) as ManualStep,
);

const context = { at: validAt, nodes: ["m1"], root: "/" };

/** Returns a finding's advice for a control plane stored in Secrets, or nothing if it has no special advice for that case. */
function inApi(one: AnyFinding, lang: Language): readonly string[] {
  const inSecret = { ...one, address: addressAt({ node: "m1", storesObjects: true }, "/x/secrets/x/x") };
  return hasHostedAdvice(one.code)
    ? renderFinding(inSecret, { ...context, runsWorkloads: true }, lang).next
    : [];
}

type Line = readonly [adviser: string, line: string];
const of = (adviser: string, lines: readonly string[]): readonly Line[] =>
  lines.map((line) => [adviser, line]);

/**
 * Returns the sample lines of errors, refusals, notices, findings, `diagnose` and manual steps. Advice that one of them repeats
 * from an error or refusal is attributed to that error or refusal.
 */
export function sampleLines(lang: Language = "en"): readonly Line[] {
  const { notices } = planSamples("x");
  const bundle = notices.find((one) => one.code === "signing-bundle")!;
  const errors = { ...errorSamples("x"), refused: { refusals: [] } };
  const findings = findingSamples("x");
  const unreached = { ...findings["node-unreachable"], error: { code: "no-password", params: {} } };
  const directory = ["object-unreadable", { ...findings["object-unreadable"], isDirectory: true }] as const;
  const diagnose = lang === "en" ? diagnoseEn : diagnoseZh;
  return [
    ...Object.entries(errors).flatMap(([code, params]) =>
      [{}, ...(errorBranches[code as ErrorCode] ?? [])].flatMap((branch) => {
        const error = new AppError(code as ErrorCode, Object.assign({}, params, branch as object) as never);
        return of(`error ${code}`, renderError(error, lang).hint);
      }),
    ),
    ...refusalCodes.flatMap((code) =>
      details.flatMap((detail) => {
        const refusal = decodeRefusal({
          code,
          slot: "m1/apiserver",
          address: "file:m1:/x/x",
          detail,
          bundle,
        });
        return of(`refusal ${code}`, renderRefusal(refusal, lang).hint);
      }),
    ),
    ...[...notices, { code: "nodes-not-awaited", because: "not-askable" } as const].flatMap((one) =>
      of(`notice ${one.code}`, [
        messageForCode(prepareForDisplay(one, lang), messagesFor(lang).plan.notices),
        ...actionLines(adviseNotice(one, "/", toolCommand([])), lang),
      ]),
    ),
    ...[...Object.entries({ ...findings, "node-unreachable": unreached }), directory].flatMap(
      ([code, params]) => {
        const one = finding(code as FindingCode, params as never) as AnyFinding;
        return [
          ...of(`finding ${code}`, renderFinding(one, context, lang).next),
          ...of(`hosted ${code}`, inApi(one, lang)),
        ];
      },
    ),
    ...allSteps.flatMap((step) => of(`note ${nameOf(step)}`, [messageForCode(step, diagnose.steps)])),
    ["note logs-there", diagnose.logsThere("perennial collect --script")],
    ...Object.entries(diagnose.causes).flatMap(([code, cause]) =>
      of(`cause ${code}`, [cause(null), cause("x")]),
    ),
    ...manualSteps.flatMap((step) => of(`undo ${step.store}`, [manualUndo(step.store)])),
  ];
}

/** Returns an entry such as `error locked: ps` for each command in the sample lines and in the steps of `diagnose`. */
export function sampleAdvice(): readonly string[] {
  const ofStep = (adviser: string, step: DiagnosisStep): readonly Line[] => {
    const command = stepCommand(step, { tool: toolCommand([]), root: "/" });
    return command === null ? [] : [[adviser, command]];
  };
  return [
    ...sampleLines().flatMap(([adviser, line]) => of(adviser, advisedIn(line))),
    ...allSteps.flatMap((step) =>
      ofStep(`${step.code === "other-fault" ? "fault" : "step"} ${nameOf(step)}`, step),
    ),
    ...manualSteps.flatMap((step) => of(`manual ${step.store}`, [manualCommands(step).join("\n")])),
  ].map(([adviser, command]) => `${adviser}: ${headOf(command)}`);
}
