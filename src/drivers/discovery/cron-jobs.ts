// Lists the system's cron jobs and root's. Other users' crontabs are not read: they must not cause a renewal.
import { posix } from "node:path";
import type { NodeView } from "../../engine/ports/node-view.ts";
import type { FoundCommand } from "./commands.ts";
import { listDirectoryOrEmpty } from "./list-directory-or-empty.ts";

export const crontabs: readonly string[] = [
  "/etc/crontab",
  "/var/spool/cron/crontabs/root",
  "/var/spool/cron/root",
];

const crontabDirectory = "/etc/cron.d";

export const cronDirectories: readonly string[] = [
  crontabDirectory,
  ...["hourly", "daily", "weekly", "monthly"].map((period) => `/etc/cron.${period}`),
];

/** The names that cron and run-parts skip. */
const ignoredName = /^[.#]|~$|\.(?:dpkg-\w+|rpm\w+|bak|old|orig|disabled|swp)$/;

export async function cronFiles(view: NodeView): Promise<readonly string[]> {
  const listed = await Promise.all(
    cronDirectories.map(async (directory) =>
      (await listDirectoryOrEmpty(view, directory))
        .filter((name) => !ignoredName.test(name))
        .map((name) => `${directory}/${name}`),
    ),
  );
  return [...crontabs, ...listed.flat()];
}

/** Returns one command for each crontab and each periodic script. */
export async function commandsOfCron(view: NodeView): Promise<readonly FoundCommand[]> {
  return (await cronFiles(view)).map((source) => {
    const isTable = crontabs.includes(source) || posix.dirname(source) === crontabDirectory;
    return {
      name: source,
      component: null,
      runBy: "cron",
      source,
      words: [],
      scripts: [{ kind: isTable ? "crontab" : "script", path: source }],
      environment: new Map(),
      sources: new Map(),
      onNode: (path) => posix.resolve("/", path),
    };
  });
}
