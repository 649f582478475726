// The example command lines in `--help` and the man page.
import type { Command } from "commander";
import { type CommandMessages, commandPath } from "../commands/command-parts.ts";

export interface HelpExample {
  readonly caption: string;
  readonly line: string;
}

type ExampleKey = keyof CommandMessages["examples"];

/** The arguments of each example, by the key of its caption. `--help` shows the first two of a command. */
const examples: Readonly<Record<ExampleKey, string>> = {
  overview: "",
  checkCluster: "check -f cluster.yaml",
  checkKubeconfig: "check --kubeconfig ~/.kube/config",
  checkAhead: "check --within 90d -o json",
  inspectFile: "inspect /etc/kubernetes/admin.conf",
  inspectServer: "inspect 127.0.0.1:6443",
  verifyNode: "verify",
  verifyCluster: "verify -f cluster.yaml --read-only",
  copiesNode: "copies admin.conf",
  copiesCluster: "copies ca -f cluster.yaml",
  diagnoseNode: "diagnose",
  diagnoseFile: "diagnose kubelet.log",
  collectNode: "collect --log-lines 0",
  collectBundle: "collect -f cluster.yaml --bundle support.tgz",
  plan: "plan",
  planSave: "plan -f cluster.yaml --out plan.json",
  planScript: "plan --script --out renew.sh",
  renewCluster: "renew -f cluster.yaml",
  renewCa: "renew --ca ca --restart-workloads -f cluster.yaml",
  renewSan: "renew apiserver --add-san lb.example",
  apply: "apply plan.json",
  applyCluster: "apply plan.json -f cluster.yaml --ticket CHG-1234",
  repairWebhook: "repair webhook/policy --kubeconfig admin.conf",
  repairAggregated: "repair apiservice/v1.example.com --dry-run",
  csrApprove: "csr approve --kubeconfig admin.conf",
  csrGenerate: "csr generate --out ./csr",
  csrApproveOne: "csr approve csr-8b2kq",
  csrGenerateAll: "csr generate --all --out ./csr -f cluster.yaml",
  csrValidate: "csr install ./signed --dry-run",
  csrInstall: "csr install ./signed -f cluster.yaml",
  rotateCa: "rotate ca -f cluster.yaml --restart-workloads",
  rotateRevoke: "rotate ca -f cluster.yaml --revoke-now --kubeconfig-out admin.conf",
  rotateStatus: "rotate status -f cluster.yaml",
  rotateKubeconfig: "rotate status --kubeconfig-out admin.conf",
  rotateFinish: "rotate finish -f cluster.yaml",
  rotateIgnore: "rotate finish -f cluster.yaml --ignore node/w1",
  migrateKubelets: "csr migrate-kubelets -f cluster.yaml",
  migrateKubeletsPlan: "csr migrate-kubelets --dry-run",
  moveNode: "change-address 10.0.0.11=10.0.1.11 -f cluster.yaml",
  moveEndpoint: "change-address --endpoint api.example.com:6443 -f cluster.yaml",
  refresh: "kubeconfig refresh -f cluster.yaml",
  issueOnNode: "kubeconfig issue oncall --out oncall.conf -f cluster.yaml",
  refreshOne: "kubeconfig refresh -f cluster.yaml --context prod --dry-run",
  issueByCsr: "kubeconfig issue ci --out ci.conf --kubeconfig admin.conf",
  resume: "resume",
  resumeCluster: "resume -f cluster.yaml",
  rollback: "rollback",
  rollbackCluster: "rollback -f cluster.yaml",
  runsList: "runs list",
  runsShow: "runs show",
  runsListCluster: "runs list -f cluster.yaml",
  runsShowJson: "runs show -f cluster.yaml -o json",
  runsFollow: "runs follow",
  runsFollowCluster: "runs follow -f cluster.yaml",
  runsReportText: "runs report",
  runsReport: "runs report -o html --out report.html",
  runsClose: "runs close",
  runsCloseCluster: "runs close -f cluster.yaml",
  runsPrune: "runs prune",
  runsPruneAll: "runs prune --keep 0 --older-than 0d",
  jobPrint: "job --profile hosted-mesh --set mesh=ID",
  jobRun: "job --profile hosted-mesh --set mesh=ID --run --wait",
  serve: "serve /etc/perennial/clusters",
  serveSimulate: "serve --simulate",
  init: "init",
  initNamed: "init --worker w1=10.0.0.21 --out prod.yaml",
  profileList: "profile list",
  profileShow: "profile show kubeadm",
  profileFind: "profile list | grep k3s",
  profileShowFile: "profile show ./mine.yaml",
  profileLint: "profile lint ./mine.yaml",
  profileTry: "profile lint ./mine.yaml && perennial plan --profile ./mine.yaml",
  labUp: "lab up --dir /tmp/lab",
  labExpire: "lab expire --dir /tmp/lab",
  labLike: "lab up --dir /tmp/lab --like facts/",
  labExpireCa: "lab expire --dir /tmp/lab --ca",
  labStatus: "lab status --dir /tmp/lab",
  labStatusJson: "lab status --dir /tmp/lab -o json",
  labDown: "lab down --dir /tmp/lab",
  labReset: "lab down --dir /tmp/lab && perennial lab up --dir /tmp/lab",
  version: "version",
  versionJson: "version -o json",
  completionBash: "completion bash",
  completionZsh: "completion zsh",
};

const programExamples: readonly ExampleKey[] = ["overview", "renewCluster"];

/** Returns the examples of a command, including those of its subcommands. */
export function helpExamples(command: Command, messages: CommandMessages): readonly HelpExample[] {
  const prefix = `${commandPath(command)} `;
  const keys =
    command.parent === null
      ? programExamples
      : (Object.keys(examples) as ExampleKey[]).filter((key) => `${examples[key]} `.startsWith(prefix));
  return keys.map((key) => ({
    caption: messages.examples[key],
    line: `perennial ${examples[key]}`.trimEnd(),
  }));
}
