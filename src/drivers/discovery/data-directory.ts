// Follows a read-only distribution whose data directory was moved with `data-dir`.
import type { OwnedProfile } from "../../core/profile/owned.ts";
import type { NodeView } from "../../engine/ports/node-view.ts";

/** Matches `data-dir: /x` in YAML, and `--data-dir=/x` or `'--data-dir' '/x'` in a unit, also across a line continuation. */
const setting = /(?:^|--)data-dir[\s:='"\\]+(\/[\w./-]*[\w-])/m;

/**
 * Returns the profile with its default data directory replaced, in all paths and commands, by the `data-dir` configured on the
 * node.
 */
export async function withDataDirectory(view: NodeView, profile: OwnedProfile): Promise<OwnedProfile> {
  const { dataDirectory } = profile;
  if (dataDirectory === undefined) return profile;
  for (const path of dataDirectory.setIn) {
    const reading = await view.read(path);
    if (reading.state !== "present") continue;
    const text = Buffer.from(reading.bytes).toString("utf8");
    const moved = setting.exec(text.replace(/^\s*#.*$/gm, ""))?.[1];
    if (moved === undefined) continue;
    const relocated = JSON.stringify({ ...profile, dataDirectory: undefined }).replaceAll(
      `${dataDirectory.path}/`,
      `${moved}/`,
    );
    // Only strings have changed, so the shape is the same.
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion
    return JSON.parse(relocated) as OwnedProfile;
  }
  return profile;
}
