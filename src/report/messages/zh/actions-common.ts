// Chinese: the actions for findings, refusals and errors alike.
import type { commonActions as english } from "../en/actions-common.ts";

export const commonActions: typeof english = {
  "check-again": "然后重新检查",
  "run-as-root": "请以 root 身份执行；集群文件中的节点请设置 sudo: true",
  "find-backup": "从备份恢复该文件；Perennial 以往的每次运行都备份了被替换的文件",
  "inspect-file": "查看文件内容",
  "list-unreadable": "以 root 身份检查文件权限（I/O 错误请查看 dmesg）",
  "read-log": (p) => `查看 ${p.consumer} 的日志`,
  resume: "排除故障后，继续中断的运行",
  rollback: "回滚该运行",
  "show-run": "查看该运行所做的更改",
  "finish-run": "完成该运行",
  "finish-run-first": "等未完成的运行结束后再检查",
  "find-open-run": "查看是否有未结束的运行",
  "nothing-changed": "未做任何更改",
  "repeat-if-intended": (p) => `如果该符号链接是有意设置的，请加上 ${p.option} 重新执行，以允许写入链接目标`,
  "write-requests": "为外部 CA 生成证书签名请求",
  "install-signed": "请外部 CA 签发这些 CSR，然后安装证书",
  "write-cluster-file": "其他节点也需要续期，请先生成集群文件",
  "start-failed-unit": (p) => `${p.unit} 处于失败状态；请在其证书有效后启动它`,
  "renew-control-plane": "在一次运行中为所有节点续期",
  "renew-all-nodes": "然后在一次运行中为所有节点续期",
  "renew-ca": "用原私钥为 CA 续期；它签发的证书继续有效",
  "renew-worker": "把本工作节点写入集群文件（roles: [worker]），并使用该文件为它续期",
  "owner-by-hand": (p) => `按照安装指南（${p.tools}）用同一个 CA 重新签发证书，然后重启使用这些证书的进程`,
  "owner-documentation": (p) => `请查阅 ${p.title} 文档中关于证书的部分`,
  "free-etcd-space": "释放 etcd 数据库的空间，使 etcd 恢复写入",
  "promote-learner": "etcd learner 成员追上 leader 后，将其提升为投票成员",
  "check-database": (p) =>
    `请确认数据库正在运行，且 ${p.file} 中的账号有读写权限。也可通过环境变量 PERENNIAL_DATABASE_USER 和 PERENNIAL_DATABASE_PASSWORD 指定其他账号，通过 PERENNIAL_DATABASE_CA 指定 TLS 的 CA 文件；使用 --root 时，只有加 --probe 才会访问数据库`,
};
