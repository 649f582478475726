// The objects with which a cluster renews a control plane by itself: an account with its rights, the Secrets of its runs, a Job, a CronJob.
import { createHash } from "node:crypto";
import type { Json } from "../../core/model/foreign-json.ts";
import { ownLabels } from "../../drivers/shared/kubernetes/write-values.ts";

export interface JobWanted {
  readonly namespace: string;
  /** Everything is called after it. */
  readonly name: string;
  /** Of the tool's own Secrets. */
  readonly secrets: readonly string[];
  readonly rules: readonly Json[];
  readonly image: string;
  /** What the tool is called with. */
  readonly words: readonly string[];
  /** One that exists; null for one of its own. */
  readonly serviceAccount: string | null;
  /** As cron writes it. */
  readonly schedule: string;
  /** ms since the epoch: a Job is called after the second in which it was wanted, for a Job that has run is never run again. */
  readonly at: number;
  /** `batch/v1`, or `batch/v1beta1` before Kubernetes 1.21. */
  readonly cronVersion: string;
}

/** By what they are for, in the order in which they are applied. */
export interface JobManifests {
  readonly rights: readonly Json[];
  readonly state: readonly Json[];
  readonly cronJob: Json;
  readonly job: Json;
}

/** Of the image: none of root's, and none that a node gives to a person. */
const user = 65_532;
/** Names of Jobs are labels of their pods; a CronJob puts eleven letters behind its own (apis/batch/validation, ValidateCronJob). */
const longest = { job: 63, cronJob: 52 };

export function jobManifests(wanted: JobWanted): JobManifests {
  const { namespace, name, secrets, rules, serviceAccount, schedule, at, cronVersion } = wanted;
  const account = serviceAccount ?? name;
  const metadata = (own: string): Json => ({ name: own, namespace, labels: ownLabels });
  const role = { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name };
  const apiVersion = "rbac.authorization.k8s.io/v1";
  const spec = jobSpec(wanted, account);
  const second = new Date(at).toISOString().slice(0, 19).replaceAll(/[-:]/g, "").replace("T", "-");
  return {
    rights: [
      ...(serviceAccount === null
        ? [{ apiVersion: "v1", kind: "ServiceAccount", metadata: metadata(name) }]
        : []),
      { apiVersion, kind: "Role", metadata: metadata(name), rules },
      {
        apiVersion,
        kind: "RoleBinding",
        metadata: metadata(name),
        roleRef: role,
        subjects: [{ kind: "ServiceAccount", name: account, namespace }],
      },
    ],
    // Without data: what runs have written there stays when they are applied again.
    state: secrets.map((own) => ({ apiVersion: "v1", kind: "Secret", metadata: metadata(own) })),
    cronJob: {
      apiVersion: cronVersion,
      kind: "CronJob",
      metadata: metadata(fitted(name, longest.cronJob)),
      spec: {
        schedule,
        concurrencyPolicy: "Forbid",
        startingDeadlineSeconds: 3600,
        successfulJobsHistoryLimit: 3,
        failedJobsHistoryLimit: 3,
        jobTemplate: { metadata: { labels: ownLabels }, spec },
      },
    },
    job: {
      apiVersion: "batch/v1",
      kind: "Job",
      metadata: metadata(`${fitted(name, longest.job - second.length - 1)}-${second}`),
      spec,
    },
  };
}

/** A pod that ends before its time is followed by another one, which goes on with the run. */
function jobSpec({ image, words }: JobWanted, account: string): Json {
  return {
    backoffLimit: 5,
    activeDeadlineSeconds: 1800,
    ttlSecondsAfterFinished: 7 * 86_400,
    template: {
      metadata: { labels: ownLabels },
      spec: {
        serviceAccountName: account,
        restartPolicy: "Never",
        // A run stops at its next safe point.
        terminationGracePeriodSeconds: 60,
        securityContext: {
          runAsNonRoot: true,
          runAsUser: user,
          runAsGroup: user,
          fsGroup: user,
          seccompProfile: { type: "RuntimeDefault" },
        },
        containers: [
          {
            name: "perennial",
            image,
            imagePullPolicy: "IfNotPresent",
            args: words,
            resources: { requests: { cpu: "100m", memory: "128Mi" }, limits: { memory: "512Mi" } },
            securityContext: {
              allowPrivilegeEscalation: false,
              readOnlyRootFilesystem: true,
              capabilities: { drop: ["ALL"] },
            },
            terminationMessagePolicy: "FallbackToLogsOnError",
          },
        ],
      },
    },
  };
}

/** What is cut off is told apart by its hash. */
function fitted(name: string, most: number): string {
  if (name.length <= most) return name;
  const hash = createHash("sha256").update(name).digest("hex").slice(0, 8);
  return `${name.slice(0, most - hash.length - 1).replace(/[^a-z0-9]+$/, "")}-${hash}`;
}
