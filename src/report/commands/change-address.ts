// Builds the commands that change an address.
import type { AddressChange, Replacement } from "../../core/model/plan/reconfiguration.ts";
import type { OtherServer } from "../../core/plan/access/contexts.ts";
import { shellQuote } from "../shell.ts";
import type { Tool } from "../tool-command.ts";

export function changeAddressCommand(
  { moves, endpoint }: Pick<AddressChange, "endpoint"> & { readonly moves: readonly Replacement[] },
  tool: Tool,
): string {
  const format = ({ from, to }: Replacement): string => shellQuote(`${from}=${to}`);
  return tool(
    ["change-address", ...moves.map(format), ...(endpoint ? ["--endpoint", format(endpoint)] : [])].join(" "),
  );
}

export function setServerCommand({ url, cluster, path }: OtherServer): string {
  return `kubectl config set-cluster ${shellQuote(cluster)} --server ${shellQuote(url)} --kubeconfig ${shellQuote(path)}`;
}
