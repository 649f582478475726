// English: key rotations.
import { formatDate } from "../../time.ts";
import { describeDependence, restartEffects } from "../phrases/en.ts";
import type { TopicWords } from "../topic.ts";

export const rotationEn = {
  usage: {
    unknownKey: (name: string, known: string) => `unknown key ${name}; expected one of ${known}`,
    revokeNeedsCa: "--revoke-now applies only to a rotation that includes ca",
    suppliedNeedsBoth: "--new-ca-cert and --new-ca-key must be specified together",
    suppliedNeedsOneCa: "--new-ca-cert and --new-ca-key require a rotation of exactly one CA",
    kubeconfigExists: (path: string) => `${path} already exists; --kubeconfig-out never overwrites a file`,
  },
  title: (keys: string) => `Key rotation: ${keys}`,
  stagesHeading: "Stages (each is a run with its own backup):",
  stages: {
    trust: "Trust the new keys in addition to the old ones",
    signer: "Sign with the new keys",
    clients: "Replace the client certificates",
    servers: "Replace the serving certificates that the old CAs signed",
    distrust: "Stop trusting the old keys",
    close: "Remove the old private keys and the rotation's files",
  },
  pausesAfter: "The rotation then pauses. rotate finish runs the remaining stages.",
  componentRestarts:
    "The components that load these keys restart, one control-plane node at a time. A kubelet restart keeps the node's pods running, but can briefly mark them unready.",
  withDowntime:
    "These can be unavailable until a new pod is Ready. Unless a workload has a data volume, you can avoid that if you first add a replica, resume a paused rollout or change the update strategy:",
  restarted: "Workloads to restart:",
  notSelected:
    "Workloads that need a restart but are not selected (use --restart-workloads or --restart NAME):",
  notNamed: "Workloads that need a restart, but that --restart-workloads skips (add these options):",
  restartEffects,
  restartedTwice:
    "Pods that load a CA restart once to trust the new CA, and once more to stop trusting the old one.",
  restartedLater:
    "Workloads that keep running and working, but need a restart before the rotation can finish:",
  loads: {
    ca: (key: string) => `the ${key} certificate`,
    certificate: (key: string) => `a certificate that ${key} signed`,
    token: "a token",
    list: (items: readonly string[]) =>
      items.length === 0 ? "trusts the old CA in addition to the new one" : `loads ${items.join(", ")}`,
  },
  reissued: "Secrets whose certificates are reissued with new keys (to exclude one, use --ignore NAME):",
  manualCopies: "Objects that depend on an old CA, and that you must update before the rotation can finish:",
  replacedTokens: "Token Secrets that get a new token. Copies of the old tokens stop working:",
  outsideTokens: {
    later: "Tokens that may be used outside the cluster. They keep working until rotate finish:",
    now: "Tokens that may be used outside the cluster. The rotation stops before distrust unless you add --ignore NAME:",
  },
  givenUp: "These stop working, because --ignore names them:",
  warnings: "Warnings:",
  outage: "Certificates have expired. The control plane is unavailable until they are replaced.",
  outagePods:
    "Running pods trust only the old CA, and cannot reach the API until they are restarted. Outside kube-system, that needs --restart-workloads.",
  lostKey: (key: string) => `No node has the old private key of ${key}. It is treated as lost.`,
  skippedKey: (file: string) =>
    `${file} is missing or damaged, so this node does not get the new key. If kubeadm must sign certificates there, first copy the file from another node.`,
  distrustWarning:
    "After the distrust stage, credentials that an old key signed are rejected, including those outside the cluster.",
  revocation: {
    notYet:
      "The leaked kubeconfig keeps working until the distrust stage has finished, which takes several minutes per control-plane node.",
    done: "Client certificates of the old CA are now refused, including those in leaked kubeconfigs.",
    tokens:
      "Anyone who had the leaked kubeconfig may have created service account tokens. To revoke them, run rotate sa after this rotation.",
    leakedKey:
      "--revoke-now is not enough for a leaked CA key: old pods trust that key until they are restarted and the rotation is finished.",
  },
  ask: {
    rotate: "Run these stages? Only 'yes' will be accepted to continue: ",
    rollBack: (id: string, keys: string) =>
      `Roll back all stages of rotation ${id} (${keys})? Only 'yes' will be accepted to continue: `,
  },
  rollbackRestarts: {
    all: "The rollback restarts the workloads in all namespaces that depend on a new key.",
    named: (names: string) => `The rollback restarts these workloads if they depend on a new key: ${names}`,
  },
  dryRun: (command: string) => `Nothing was changed. To start the rotation: ${command}`,
  events: {
    started: (position: string, stage: string, text: string) => `Stage ${position}, ${stage}: ${text}`,
    rolledBack: (stage: string, run: string) => `Rolled back the stage ${stage} (run ${run})`,
    updated: (name: string) => `Updated ${name}`,
    restarted: (name: string) => `Restarted ${name}`,
    gate: (accepted: number, refused: number, untested: number, reasons: readonly string[]) =>
      `Credential tests on running processes: ${accepted} accepted and ${refused} rejected as expected${untested === 0 ? "" : `, ${untested} not tested`}${reasons.length === 0 ? "" : ` (${reasons.join("; ")})`}`,
  },
  noneOpen: "No key rotation is open.",
  open: (id: string, keys: string, startedAt: number, isPaused: boolean) =>
    `Rotation ${id} of ${keys}, started on ${formatDate(startedAt)}, is ${isPaused ? "paused" : "unfinished"}.`,
  nextStage: (stage: string, text: string) => `Next stage: ${stage} (${text})`,
  rollingBack: "Its rollback has started and is not complete.",
  dependants: "These still depend on an old key:",
  noDependants: "Nothing was found that depends on an old key.",
  describeDependence,
  blindSpotsHeading: "Perennial cannot see:",
  blindSpots: {
    "outside-kubeconfigs":
      "kubeconfigs and client certificates outside the nodes, such as on workstations and in CI systems",
    "outside-tokens": "service account tokens that were copied out of the cluster",
    "outside-etcd-clients": "other etcd clients, such as backup jobs and monitoring",
    "other-copies": "copies of a CA in custom resources, and copies of the service account public key",
    "process-memory": "CAs and tokens that a process keeps only in memory",
  },
  notRead: (what: string, reason: string) => `${what} (failed to read: ${reason})`,
  joinHash: "New CA hash for kubeadm join:",
  kubeconfigSaved: (path: string) => `Saved the current admin kubeconfig to ${path}.`,
  next: {
    distribute:
      "Update the kubeconfigs outside the nodes with kubeconfig refresh. rotate status --kubeconfig-out FILE saves a new admin kubeconfig.",
    outage: "etcd has fewer than three members, so the API is unavailable while rotate finish restarts it.",
    copyTokens: "Replace the service account tokens that are used outside the cluster.",
    finish: (command: string) => `When all clients have new credentials, finish the rotation: ${command}`,
    restartNow: (command: string) => `Some workloads cannot reach the API. Restart them now: ${command}`,
    resume: (command: string) => `To continue the rotation: ${command}`,
    forward: (command: string) => `To continue the rotation instead of its rollback: ${command}`,
    rollBack: (command: string) => `To continue the rollback: ${command}`,
  },
  finished: (keys: string) => `Rotated ${keys}. The old keys are no longer trusted.`,
  backups: "The backups of the rotation's runs contain the old private keys until runs prune deletes them.",
  rolledBack: (id: string) => `Rolled back rotation ${id}. The old keys are in use again.`,
  verify: (command: string) => `To verify the cluster: ${command}`,
  interrupted: "the rotation was interrupted between two runs",
  stillOpen: (command: string) =>
    `the rotation is unfinished, and its completed stages remain in effect. To continue: ${command}`,
  notStarted: (command: string) =>
    `The rotation was interrupted before it changed anything. To start it again, with its original options: ${command}`,
  runRolledBack: (run: string) => `Rolled back run ${run}, which is one stage of a key rotation.`,
  continuingRollback: (id: string) => `Continuing the rollback of rotation ${id}.`,
  stageOfOpen: (run: string) => `Run ${run} is one stage of a key rotation, which is still open.`,
};

export const rotationNoticesEn = {
  noChain: (key: string) => `This rotation has no cross-signed certificate for ${key}. `,
  breaks: {
    ca: "From the servers stage on, kubeconfigs and pods that trust only the old CA reject the API servers.",
    "etcd-ca": "From the servers stage on, etcd clients that trust only the old CA reject etcd.",
    "front-proxy-ca":
      "From the clients stage on, aggregated API servers that trust only the old CA reject requests until they are restarted.",
  },
  kubeadm:
    "Avoid kubeadm upgrade, kubeadm certs renew and control-plane joins before rotate finish. If you need one, run perennial resume after each node, with any new node in the cluster file. The rotation can then be finished, but not rolled back.",
  dropsChain:
    "These kubeadm commands would drop the cross-signed certificate, so clients that trust only the old CA would reject that node until you resume.",
  stopsControllerManager:
    "After an upgrade or a join, that node's kube-controller-manager exits when it becomes the leader, until you resume.",
  verifier: (url: string) =>
    `Systems outside the cluster may verify service account tokens with the keys published for ${url}. They reject new tokens until that JWKS has the new key. `,
  stops: (name: string) =>
    `The rotation stops after the trust stage so that you can publish it, unless you pass --ignore ${name}.`,
  signsAtOnce: "The old key is lost, so the new key signs from the trust stage on.",
  jwks: "Publish the JWKS after the trust stage, and again after rotate finish to withdraw the old key. To get it: kubectl get --raw /openid/v1/jwks",
};

export const rotationWords = {
  actions: {
    "rotate-lost-key":
      "only if no other control-plane node or backup has the key, and no external CA holds it, replace the CA with a new one",
  },
} satisfies TopicWords;
