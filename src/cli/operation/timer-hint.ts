// Decides whether the result of a recovery mentions the renewal timer.
import { existsSync } from "node:fs";
import { isThisMachine } from "../../app/target/place.ts";
import type { Target } from "../../app/target/target.ts";

const unitDirectories = ["/etc/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"];

/** Checks whether this machine is a node of the target that runs systemd, and has neither the timer nor the daemon. */
export function lacksRenewalTimer(
  { places }: Pick<Target, "places">,
  exists: (path: string) => boolean = existsSync,
): boolean {
  const isInstalled = (unit: string): boolean => unitDirectories.some((path) => exists(`${path}/${unit}`));
  return (
    places.some(isThisMachine) &&
    exists("/run/systemd/system") &&
    !["perennial-renew.timer", "perennial.service"].some(isInstalled)
  );
}
