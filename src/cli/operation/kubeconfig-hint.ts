// Builds the advice about kubeconfigs on other machines, which follows a renewal of `admin.conf` or the CA.
import { isThisMachine } from "../../app/target/place.ts";
import type { Target } from "../../app/target/target.ts";
import { cliMessages } from "../../report/cli-messages.ts";
import { defaultClusterFile, suggestedPath } from "../../report/commands/cluster-file.ts";
import type { Language } from "../../report/language.ts";
import { defaultProgramName } from "../../report/program-name.ts";
import { toolCommand } from "../../report/tool-command.ts";

/** Returns the advice. It names the cluster file `file` only if no node in it is this machine, because it must work elsewhere. */
export function kubeconfigHint(
  file: string | undefined,
  target: Pick<Target, "places"> | undefined,
  lang: Language,
): string {
  const { access } = cliMessages(lang);
  return target?.places.some(isThisMachine) === true
    ? access.afterRenewalOnNode(refreshCommand(defaultClusterFile))
    : access.afterRenewal(refreshCommand(file ?? suggestedPath()));
}

/** The command has no sudo, which would select root's kubeconfig. */
function refreshCommand(file: string): string {
  return toolCommand(["-f", file], defaultProgramName)("kubeconfig refresh");
}
