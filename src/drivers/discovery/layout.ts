// Selects the layout of a profile whose distribution has several installers.
import { type Profile, substitute, withLayout } from "../../core/profile/profile.ts";
import type { NodeView } from "../../engine/ports/node-view.ts";

/**
 * Applies the first of the profile's layouts (file arrangements of different installers) for which a `when` path exists on the
 * node. Returns the profile unchanged if no layout matches.
 */
export async function applyLayout(
  view: NodeView,
  profile: Profile,
  params: Readonly<Record<string, string>>,
): Promise<Profile> {
  for (const layout of profile.layouts ?? []) {
    const readings = await Promise.all(
      layout.when.map((path) => view.read(substitute(path, params, profile.id))),
    );
    if (readings.some(({ state }) => state !== "absent")) return withLayout(profile, layout);
  }
  return profile;
}
