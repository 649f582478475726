// Provides the self-contained package. Unlike the checkout's build, it has its own Node.js and no code cache.
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { Hosts } from "../../test/e2e/cluster/hosts.ts";
import { runCommand } from "./commands.ts";
import { root } from "./paths.ts";

/** Makes `installCli` install a package, in this process and its workers. Builds one unless PERENNIAL_E2E_PACKAGE is set. */
export function usePackage(): void {
  if (process.env["PERENNIAL_E2E_PACKAGE"]) return;
  const directory = join(root, ".cache/package");
  rmSync(directory, { recursive: true, force: true });
  runCommand(process.execPath, [
    join(root, "scripts/package.mjs"),
    "--platform=linux-x64",
    `--out=${directory}`,
  ]);
  const archive = readdirSync(directory).find((name) => name.endsWith(".tar.gz"));
  process.env["PERENNIAL_E2E_PACKAGE"] = join(directory, archive ?? "");
}

/** Returns the path on this machine of the program that `installCli` has installed. */
export function installedProgram({ directory }: Hosts): string {
  return join(directory, "local/perennial/bin/perennial");
}
