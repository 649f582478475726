// Builds the manifests for in-cluster renewal: a ServiceAccount with its Role, the state Secrets, a Job and a CronJob.
import { createHash } from "node:crypto";
import { ownLabels } from "../../../core/model/cluster/labels.ts";
import { daySeconds } from "../../../core/model/duration.ts";
import type { Json } from "../../../core/model/untrusted-json.ts";

export interface JobManifestOptions {
  readonly namespace: string;
  /** The base name of all generated objects. */
  readonly name: string;
  /** The names of the Secrets in which Perennial stores its plans and journals. */
  readonly secrets: readonly string[];
  readonly rules: readonly Json[];
  readonly image: string;
  /** The container's arguments. */
  readonly args: readonly string[];
  /** With `--root`, a relative path is resolved against that root and not against the working directory. */
  readonly serviceAccount: string | null;
  /** The CronJob's schedule, in cron syntax. */
  readonly schedule: string;
  /** The current time, in ms since the epoch. It makes the Job's name unique, because a finished Job never runs again. */
  readonly at: number;
  /** `batch/v1`, or `batch/v1beta1` before Kubernetes 1.21. */
  readonly cronVersion: string;
}

/** The Kubernetes manifests that the `job` command generates, grouped by purpose, in the order in which they are applied. */
export interface JobManifests {
  readonly rights: readonly Json[];
  readonly state: readonly Json[];
  readonly cronJob: Json;
  readonly job: Json;
}

/** The UID of the image. It is not root, and outside the range that nodes assign to users. */
const user = 65_532;
/**
 * Maximum name lengths. A Job's name is a pod label, and a CronJob appends 11 characters (apis/batch/validation,
 * ValidateCronJob).
 */
const maxNameLengths = { job: 63, cronJob: 52 };

export function jobManifests(wanted: JobManifestOptions): JobManifests {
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
    // These Secrets have no `data`, so applying the manifests again preserves the stored plans and journals.
    state: secrets.map((own) => ({ apiVersion: "v1", kind: "Secret", metadata: metadata(own) })),
    cronJob: {
      apiVersion: cronVersion,
      kind: "CronJob",
      metadata: metadata(truncateName(name, maxNameLengths.cronJob)),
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
      metadata: metadata(`${truncateName(name, maxNameLengths.job - second.length - 1)}-${second}`),
      spec,
    },
  };
}

/** Returns the Job's spec. A pod that fails is replaced by another one, which resumes the run. */
function jobSpec({ image, args: words }: JobManifestOptions, account: string): Json {
  return {
    backoffLimit: 5,
    activeDeadlineSeconds: 1800,
    ttlSecondsAfterFinished: 7 * daySeconds,
    template: {
      metadata: { labels: ownLabels },
      spec: {
        serviceAccountName: account,
        restartPolicy: "Never",
        // After SIGTERM, a run needs time to reach a point at which it can stop safely.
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

/** Truncates a name to `maxLength` characters, appending a hash to keep it unique. */
function truncateName(name: string, maxLength: number): string {
  if (name.length <= maxLength) return name;
  const hash = createHash("sha256").update(name).digest("hex").slice(0, 8);
  return `${name.slice(0, maxLength - hash.length - 1).replace(/[^a-z0-9]+$/, "")}-${hash}`;
}
