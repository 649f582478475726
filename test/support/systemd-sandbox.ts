// The namespaces and capabilities in which systemd-machine.ts runs systemd, and whether this machine allows them.
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { canUseNamespaces } from "../../src/lab/namespaces.ts";

export const systemd = "/lib/systemd/systemd";
export const cgroups = /^\S+ (\S+) cgroup2 rw/m.exec(readFileSync("/proc/self/mounts", "utf8"))?.[1];
export const namespaces = ["--pid", "--mount", "--net", "--uts", "--ipc", "--cgroup"];
const withheld =
  "-sys_time,-sys_module,-sys_boot,-sys_rawio,-syslog,-wake_alarm,-audit_control,-audit_read,-audit_write";
export const restrained = ["setpriv", "--bounding-set", withheld, "--inh-caps", "-all"];

export function canHaveSystemd(): boolean {
  if (!existsSync(systemd) || cgroups === undefined || !canUseNamespaces()) return false;
  return spawnSync("unshare", [...namespaces, "--fork", ...restrained, "true"]).status === 0;
}
