// Lists the system's cron jobs and those of root. Other users' crontabs are not read, because unprivileged users must not be able
// to trigger a renewal.
import { posix } from "node:path";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import { listDirectoryOrEmpty } from "../files/list-directory-or-empty.ts";
import type { FoundCommand } from "./commands.ts";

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

/**
 * Returns the cron jobs of the system and of root: one command for each crontab and for each periodic script, such as those in
 * /etc/cron.daily.
 */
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
