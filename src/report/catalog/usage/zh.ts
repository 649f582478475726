// Chinese: errors about the command line's arguments, input and output.
import type { FactsDamage } from "../../../core/model/faults.ts";
import { flags } from "../../flags.ts";
import { renewsZh } from "../phrases/zh.ts";
import type { Translation } from "../topic.ts";
import type { usageWords as englishWords } from "./en.ts";

const factsFaults = {
  "no-beginning": "缺少第一行（=== perennial facts 1 ===），或者不是 perennial collect 的输出",
  "other-version": "由不受支持的 perennial collect 版本生成",
  "no-end": "缺少最后一行（=== perennial facts end N ===），文本被截断",
  missing: "缺失",
  unfinished: "被截断",
  "sum-differs": "在传递中被改动，校验和不符",
  "two-contents": "出现两次且内容不同：混有两次采集的文本，请每次采集各存一个文件",
  "not-understood": "的类型不受本版本支持",
} as const;

const outputWork = {
  looked: "该命令只读取，未做任何改动",
  done: "除输出失败外，命令已成功完成",
  failed: "命令本身没有成功，原因见上",
  "not-begun": "计划无法显示，因此没有开始，未做任何改动",
} as const;

function factsDamage({ section, title, fault }: FactsDamage): string {
  if (section === null) return factsFaults[fault];
  if (fault === "missing")
    return `第 ${section} 段${title === "" ? "" : `（在 ${title} 之后）`}${factsFaults[fault]}`;
  return `第 ${section} 段（${title}）${factsFaults[fault]}`;
}

export const usageWords: Translation<typeof englishWords> = {
  errors: {
    usage: {
      meaning: "命令行用法错误。",
      message: (p) => `用法有误：${p.reason}`,
      actions: {
        "show-help": "",
      },
    },
    "needs-probe": {
      meaning: "`verify` 需要访问运行中的节点，但指定了 `--no-probe`，或只指定了节点的文件且未加 `--probe`。",
      message: ({ nodes }) =>
        `verify 检查正在运行的进程，但本命令只能访问${nodes.length === 0 ? "" : ` ${nodes.join("、")} 上的`}文件（${flags.noProbe}、--root 或 root:）；使用 ${flags.probe} 才会连接这些进程`,
      actions: {
        "verify-with-probe": "如果该节点的 Kubernetes 组件就运行在本机，可允许 verify 连接它们",
        "check-files-only": "只检查文件",
      },
    },
    "lab-keys-missing": {
      meaning: "实验环境缺少 CA 私钥，无法修改其签发的证书的日期。",
      message: ({ authorities }) =>
        `实验环境中没有以下 CA 的私钥，无法更改由其签发的证书的日期：${authorities.join("、")}；未做任何改动`,
      actions: {
        "return-lab-keys": "请把 CA 私钥复制回实验环境，重新执行本命令，然后再移走私钥",
      },
    },
    "name-unknown": {
      meaning: "证书名称或参数值中的名称未知。",
      message: (p) =>
        p.option !== undefined
          ? `${p.option} 不接受名称 ${p.name}`
          : p.node === undefined
            ? `没有名为 ${p.name} 的证书`
            : `${p.name} 中的节点 ${p.node.name} 未知`,
      actions: {
        "did-you-mean": (p) => `是否想输入 ${p.name}？`,
        "known-nodes": (p) => `有效的节点：${p.known.join("、")}`,
        "declare-in-profile":
          "请指定证书名称，或节点上 PEM 文件、kubeconfig 的绝对路径。如需添加其他证书位置，请编写 profile 文件并用 --profile 指定（docs/zh/distributions/writing-a-profile.md）",
      },
    },
    "not-a-node": {
      meaning: "根目录无法打开，或其中没有 Kubernetes 证书或清单。",
      message: (p) =>
        p.cause === undefined
          ? `${p.root} 不像控制平面节点：其下没有 kubeadm 证书或静态 Pod 清单`
          : `无法把 ${p.root} 作为节点的文件系统读取：${p.cause}`,
      actions: {
        "list-root": "查看该路径",
        "correct-reach": "请检查集群文件中该节点的连接设置；如果节点是本地目录，请检查其 root 字段",
        "name-nodes": "请在控制平面节点上执行；或在你自己的机器上指定这些节点，通过 SSH 连接",
        "name-root-or-profile":
          "文件在其他目录时请加 --root DIR；其他发行版请加 --profile ID；列出 profile ID",
      },
    },
    "not-kubeadm": {
      meaning: "节点的发行版自行管理证书，Perennial 不会修改。",
      message: (p) =>
        `${p.root} 是 ${p.owner.title} 的节点（${p.path}）：Perennial 只列出其证书，不会修改；这些证书由 ${renewsZh(p.owner)}`,
    },
    "place-unknown": {
      meaning: "未找到托管控制平面，或存在多个但未指定。",
      message: (p) => {
        const where = `${p.context ?? "本集群"}（${p.server}）的命名空间 ${p.namespace}`;
        if (p.known.length === 0) return `${where} 中没有 ${p.title}：集群选对了吗？`;
        return p.name === null
          ? `${where} 中有多个 ${p.title}：${p.known.join("、")}`
          : `${where} 中没有名为 ${p.name} 的 ${p.title}；现有：${p.known.join("、")}`;
      },
      actions: {
        "choose-other-context": "请用 --context NAME 指定其他上下文；列出上下文",
        "choose-place": "",
      },
    },
    "input-unreadable": {
      meaning: "无法读取输入文件。",
      message: (p) => `无法读取 ${p.path}${p.contains === undefined ? "" : " 指定的文件"}：${p.reason}`,
      actions: {
        "pipe-log-line": "如果这是一行日志，请通过标准输入传入",
        "pass-url-file": "请指定存有该 URL 的现有文件的路径，而不是 URL 本身",
        "pass-secret-file": "请指定存有该密钥的现有文件的路径，而不是密钥本身",
        "pass-settings-file": "请指定配置文件的路径，而不是 URL",
      },
    },
    "secret-open": {
      meaning: "含有密码的文件可被其他用户读取，因此不予使用。",
      message: (p) => `${p.path} 存有密码，而本机其他用户也能读取它（权限 ${p.mode}）：未使用`,
    },
    "not-collected": {
      meaning: "采集数据中没有该文件或端点。",
      message: (p) => `采集数据中没有 ${p.path}`,
      actions: {
        "collected-files": (p) => `采集数据包含：${p.known.join("、")}`,
        "collect-again":
          "若要包含其他文件，请在节点上以 root 身份重新执行 perennial collect（没有 Node.js 时可用脚本 perennial-collect）",
      },
    },
    "no-password": {
      meaning: "读取到密码之前，标准输入已关闭。",
      message: () => "标准输入已结束，没有读到密码",
      actions: {
        "give-password": "请在终端输入；或通过标准输入依次为 --ask-pass 和 --ask-become-pass 各提供一行",
      },
    },
    "input-packed": {
      meaning: "输入的格式需要先解压或转换为文本。",
      message: (p) => `${p.path} 是压缩文件（${p.form}），Perennial 只能直接读取 gzip`,
      actions: {
        "unpack-facts": "请先解压",
      },
    },
    "facts-damaged": {
      meaning: "采集数据不完整、已被修改或版本不受支持。",
      message: (p) => `${p.path} 中的采集数据不完整或已损坏：${p.damages.map(factsDamage).join("；")}`,
      actions: {
        "copy-section-again":
          "请从采集的输出中重新复制损坏的段（从 @N 行到 @N end 行），放在最后一行之前的任意位置：完整的段会取代损坏的段",
        "collect-to-file": "或在节点上把输出保存为文件，再传输该文件",
      },
    },
    refused: {
      meaning: "未做任何更改，原因见[拒绝代码](#拒绝代码)。",
      message: (p) =>
        `计划被拒绝${p.refusals.length === 1 ? "" : `（${p.refusals.length} 个原因）`}，未做任何改动`,
      actions: {
        "renew-others": "请解决上述问题，或按名称只续期不受影响的证书",
      },
    },
    "out-failed": {
      meaning: "无法写入输出文件。",
      message: (p) => `无法写入 ${p.path}：${p.cause}`,
      actions: {
        "check-output-directory": "请用 --out 指定其他输出文件，或检查输出目录；未做其他更改",
      },
    },
    "output-lost": {
      meaning: "写入标准输出失败。",
      message: (p) => `无法将完整结果写入标准输出：${p.cause}；${outputWork[p.work]}`,
      actions: {
        "report-run": "打印该运行的报告",
        "find-full-disk": "请把输出写到其他位置或终端；查看哪块磁盘已满",
      },
    },
    "confirmation-needed": {
      meaning: "命令需要确认，但没有可交互的终端。",
      message: (p) => `${p.command} 在改动前需要确认，但没有可用的终端`,
      actions: {
        warning: (p) => p.text,
        preview: "查看将要执行的内容",
        "read-output": "请阅读上面的输出",
        confirm: "如需跳过提示直接确认",
      },
    },
    declined: {
      meaning: "操作者未确认，未做任何更改。",
      message: (p) => `${p.isPassword === true ? "未输入密码" : `${p.command} 未获确认`}，未做任何改动`,
      actions: {
        "repeat-with-password": "如需继续，请重新执行命令并输入密码",
        "repeat-to-confirm": (p) => `只有输入 ${p.word} 才表示确认；准备好后请重新执行`,
        "begin-with-init": "如需同时续期所有控制平面节点，请使用集群文件",
      },
    },
    internal: {
      meaning: "发生了意外的内部错误。",
      message: (p) => `内部错误：${p.reason}`,
      actions: {
        "report-bug": "这是 Perennial 的缺陷；报告时请附上此命令的输出",
      },
    },
    "file-exists": {
      meaning: "输出文件已存在，不会被覆盖。",
      message: (p) => `${p.path} 已存在，不会覆盖`,
      actions: {
        "write-other-file": "它可能描述的是其他集群，请写入新文件",
        "use-existing-file": "可用 --out FILE 把集群文件写到其他路径，或使用现有的集群文件",
      },
    },
  },
};
