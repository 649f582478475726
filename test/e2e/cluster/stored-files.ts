// Shows whether a command changed the certificates on the hosts.
import { expect } from "vitest";
import { snapshotTree } from "../../support/tree.ts";
import type { Hosts } from "./hosts.ts";

/**
 * Returns the content and attributes of everything in a directory of every host. Omits the directory in which a restart keeps a
 * manifest, because that stays. Its content is not omitted.
 */
export function storedFiles(hosts: Hosts, directory = "/etc/kubernetes") {
  const read = (host: string) => {
    const entries = Object.entries(snapshotTree(hosts.path(host, directory)));
    return Object.fromEntries(entries.filter(([path]) => path !== ".perennial-held"));
  };
  return Object.fromEntries(hosts.nodes.map((host) => [host, read(host)]));
}

/** Fails the test unless the file has changed on every control-plane node since `storedFiles` returned `before`. */
export function expectReplaced(
  hosts: Hosts,
  before: ReturnType<typeof storedFiles>,
  file: string,
  directory?: string,
): void {
  const after = storedFiles(hosts, directory);
  for (const host of hosts.controlPlane)
    expect(after[host]?.[file], `${host}: ${file}`).not.toEqual(before[host]?.[file]);
}
