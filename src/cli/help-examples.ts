// The example command lines in `--help` and the man page.
import type { Command } from "commander";
import type { CommandMessages } from "./command-parts.ts";

export interface HelpExample {
  readonly caption: string;
  readonly line: string;
}

/** The arguments of each example, by the key of its caption. */
type Examples = Readonly<Partial<Record<keyof CommandMessages["examples"], string>>>;

function examplesByCommand(): Readonly<Record<string, Examples>> {
  return {
    perennial: { overview: "", renewNode: "renew", init: "init", renewCluster: "renew -f cluster.yaml" },
    check: {
      checkNode: "check",
      checkCluster: "check -f cluster.yaml",
      checkKubeconfig: "check --kubeconfig ~/.kube/config",
      checkAhead: "check --within 90d -o json",
    },
    inspect: { inspectFile: "inspect /etc/kubernetes/admin.conf", inspectServer: "inspect 127.0.0.1:6443" },
    verify: { verifyNode: "verify", verifyCluster: "verify -f cluster.yaml --read-only" },
    copies: { copiesNode: "copies admin.conf", copiesCluster: "copies ca -f cluster.yaml" },
    diagnose: { diagnoseNode: "diagnose", diagnoseFile: "diagnose kubelet.log" },
    collect: {
      collectNode: "collect --log-lines 0",
      collectBundle: "collect -f cluster.yaml --bundle support.tgz",
    },
    plan: {
      plan: "plan",
      planSave: "plan -f cluster.yaml --out plan.json",
      planScript: "plan --script --out renew.sh",
    },
    renew: {
      renewNode: "renew",
      renewCluster: "renew -f cluster.yaml",
      renewSan: "renew apiserver --add-san lb.example",
      renewWebhook: "renew webhook/policy --kubeconfig admin.conf",
    },
    apply: { apply: "apply plan.json", applyCluster: "apply plan.json -f cluster.yaml --ticket CHG-1234" },
    rotate: {
      rotateCa: "rotate ca -f cluster.yaml --restart-workloads",
      rotateFinish: "rotate finish -f cluster.yaml",
      rotateRevoke: "rotate ca --revoke-now --kubeconfig-out admin.conf",
    },
    resume: { resume: "resume", resumeCluster: "resume -f cluster.yaml" },
    rollback: { rollback: "rollback", rollbackCluster: "rollback -f cluster.yaml" },
    runs: { runsList: "runs list", runsReport: "runs report last --format html --out report.html" },
    job: {
      jobPrint: "job --profile hosted-mesh --set mesh=ID",
      jobRun: "job --profile hosted-mesh --set mesh=ID --run --wait",
    },
    serve: { serve: "serve /etc/perennial/clusters", serveSimulate: "serve --simulate" },
    init: { init: "init", initNamed: "init --worker w1=10.0.0.21 --out prod.yaml" },
    profile: { profileList: "profile list", profileShow: "profile show kubeadm" },
    lab: {
      labUp: "lab up --dir /tmp/lab",
      labExpire: "lab expire --dir /tmp/lab",
      labDown: "lab down --dir /tmp/lab",
    },
  };
}

/** Returns the examples of the program or of a top-level command. Nested commands have none. */
export function helpExamples(command: Command, messages: CommandMessages): readonly HelpExample[] {
  const examples = command.parent?.parent ? {} : (examplesByCommand()[command.name()] ?? {});
  return (Object.keys(examples) as (keyof Examples)[]).map((key) => ({
    caption: messages.examples[key],
    line: `perennial ${examples[key] ?? ""}`.trimEnd(),
  }));
}
