// Advice for findings about key pairs, issuers and identities.
import { isInUserHome } from "../../../core/model/pki/kubeconfig-file.ts";
import { addKeyIdentifiersCommand } from "../../commands/ca-renewal.ts";
import { extractCaCommand } from "../../commands/ca-renewal.ts";
import { moveToFrontCommand } from "../../commands/files.ts";
import { flags } from "../../flags.ts";
import { shellQuote } from "../../shell.ts";
import type { Tool } from "../../tool-command.ts";
import { type Action, note, renew, run, shell } from "../action.ts";
import { checkAgain, inspectFile } from "../common/advice.ts";
import { copyCaPair, renewIfCaIsRight, targets } from "../remedies/advice.ts";
import { replaceLostKeys } from "../rotation/advice.ts";
import type { TopicAdvice } from "../subject.ts";

function protectAdminCredentials(): Action {
  return note("protect-admin-credentials");
}

function replacePairs(names: string, tool: Tool): readonly Action[] {
  return [run("find-other-half", tool("runs list")), renew("create-pair", tool(`renew ${names}`))];
}

function renewAnomaly(command: string): Action {
  return renew("renew-anomaly", command);
}

export const identityAdvice = {
  findings: {
    "key-does-not-match": ({ target, tool, path, pathOnNode }) =>
      isInUserHome(pathOnNode) ? [note("issue-user-kubeconfig", { path })] : replacePairs(target, tool),
    "authority-key-does-not-match": ({ path }) => [
      shell("find-right-ca", `sha256sum ${shellQuote(path)}`),
      ...copyCaPair(),
    ],
    "signing-key-missing": ({ params: { holder, source }, name, tool }) =>
      holder === undefined
        ? [note("restore-signing-key"), note("stop-signing", { source }), ...replaceLostKeys([name], tool)]
        : [note("copy-signing-key", { node: holder })],
    "wrong-issuer": ({ params, target, tool }) => renewIfCaIsRight(params.authority, tool(`renew ${target}`)),
    "common-name-unexpected": ({ params, name, target, tool }) => {
      if (params.isCorrected === true) return [renew("correct-name", tool(`renew ${target}`))];
      const isKubelet = params.expected.some((one) => one.startsWith("system:node:"));
      return [note(isKubelet ? "confirm-node-name" : "keep-name", { name })];
    },
    "organization-unexpected": ({ params, name, target, tool }) =>
      params.isCorrected === true
        ? [renew("correct-organization", tool(`renew ${target}`))]
        : [
            run(
              "list-bindings",
              `kubectl get clusterrolebindings -o wide | grep -F -e ${[...params.found, ...params.expected].map(shellQuote).join(" -e ")}`,
            ),
            note("keep-organization", { name }),
          ],
    "certificate-of-other-node": ({ node, path }) => [note("reissue-for-node", { node, path })],
    "san-missing": ({ params, target, tool }) => {
      const prefix = target === "apiserver" ? "" : `${target}=`;
      const options = params.missing.map((san) => `${flags.addSan} ${prefix}${shellQuote(san.value)}`);
      return [renew("add-names", tool(`renew ${target} ${options.join(" ")}`))];
    },
    "usage-missing": ({ target, tool }) => [renew("add-usage", tool(`renew ${target}`))],
    "usage-unexpected": () => [note("narrow-usage")],
    "is-authority": ({ params, path, target, tool }) =>
      params.isCorrected === true
        ? [renew("replace-with-leaf", tool(`renew ${target}`))]
        : [inspectFile(path, tool), note("restore-from-backup")],
    "authority-renamed": ({ params: { original }, path, tool }) => [
      original === undefined
        ? note("restore-old-ca", { path })
        : shell("extract-old-ca", extractCaCommand(original, path)),
      checkAgain(tool),
    ],
    "authority-is-leaf": ({ path }) => [
      shell(
        "replace-leaf-with-ca",
        `openssl x509 -in ${shellQuote(path)} -noout -text | grep -e Subject: -e Issuer: -e CA:`,
        { path },
      ),
    ],
    "more-than-one-certificate": () => [note("chain-is-kept")],
    "leaf-not-first": ({ path, params }) => [
      shell("reorder-chain", moveToFrontCommand(path, params.position)),
    ],
    "authority-bundle": () => [note("single-signing-certificate")],
    "certificate-anomaly": ({ params, target, tool }) => {
      if (params.keptBy === "authority") return [note("anomaly-in-ca")];
      if (params.keptBy === "name") return [note("anomaly-in-name")];
      return [renewAnomaly(tool(`renew ${target}`))];
    },
    "subject-equals-issuer": ({ params, target, tool }) => [
      params.isCorrected
        ? renew("distinguish-subject", tool(`renew ${target}`))
        : note("request-other-subject"),
    ],
    "key-identifier-missing": ({ params: { identifier, isCorrected, isShared }, name, target, tool }) => {
      if (isCorrected !== true) return [note("request-key-identifier")];
      return identifier === "authority"
        ? [renew("add-authority-key-identifier", tool(`renew ${target}`))]
        : [renew("add-key-identifiers", addKeyIdentifiersCommand([name], tool, isShared))];
    },
    "holds-system-masters": () => [protectAdminCredentials()],
    "authority-is-intermediate": () => [note("intermediate-alone")],
  },
  groups: {
    "key-does-not-match": (subjects, tool) => replacePairs(targets(subjects), tool),
    "wrong-issuer": (subjects, tool) =>
      renewIfCaIsRight(
        [...new Set(subjects.map(({ params }) => params.authority))].join(", "),
        tool(`renew ${targets(subjects)}`),
      ),
    "certificate-anomaly": (subjects, tool) =>
      subjects.some(({ params }) => params.keptBy !== undefined)
        ? null
        : [renewAnomaly(tool(`renew ${targets(subjects)}`))],
    "holds-system-masters": () => [protectAdminCredentials()],
  },
} satisfies TopicAdvice;
