// Builds the commands for nodes that have moved to another address.
import type { MoveAdvice } from "../../core/model/cluster/moved-node.ts";
import { flags } from "../flags.ts";
import { shellQuote } from "../shell.ts";
import type { Tool } from "../tool-command.ts";
import { changeAddressCommand } from "./change-address.ts";
import { clusterFileCommands, remoteClusterCommands } from "./cluster-file.ts";

/** Returns the commands that move the nodes. If other nodes have to be read first, the commands end with a check of all nodes. */
export function moveCommands({ lost, authorities, unread }: MoveAdvice, tool: Tool): readonly string[] {
  if (unread === "control-plane") return remoteClusterCommands("check");
  if (unread === "peers") return clusterFileCommands(tool, "check");
  const moves = lost.map(({ address, candidates: [first, second] }) => ({
    from: address,
    to: first !== undefined && second === undefined ? first : "NEW",
  }));
  const options = authorities.map((name) => `${flags.ca} ${shellQuote(name)}`).join(" ");
  return [
    ...(options === "" ? [] : [tool(`renew ${options} ${flags.noProbe}`)]),
    changeAddressCommand({ moves, endpoint: null }, tool),
  ];
}
