// Checks whether a node has the files that identify a profile.
import { hasReason } from "../../core/model/reason.ts";
import { normalizeDetectionRule, type DetectionRule } from "../../core/profile/recognition.ts";
import type { NodeView } from "../../engine/ports/node-view.ts";

/**
 * Checks whether a node matches a profile's detection rule. Returns the path of the matching file (the first existing file in the
 * rule's `any` list, or else the first in its `all` list), or null if the node does not match. A file that exists but is
 * unreadable counts as a match. A file that `perennial collect` did not collect does not.
 */
export async function findIdentifyingFile(
  view: NodeView,
  detectionRule: readonly string[] | DetectionRule,
  pathOf: (template: string) => string = (template) => template,
): Promise<string | null> {
  const { any, all = [], none = [] } = normalizeDetectionRule(detectionRule);
  const exists = (template: string): Promise<boolean> => isKnownPresent(view, pathOf(template));
  for (const template of all) if (!(await exists(template))) return null;
  let found = all[0];
  if (any !== undefined && any.length > 0) {
    found = undefined;
    for (const template of any) if (found === undefined && (await exists(template))) found = template;
  }
  if (found === undefined) return null;
  for (const template of none) if (await exists(template)) return null;
  return pathOf(found);
}

async function isKnownPresent(view: NodeView, path: string): Promise<boolean> {
  const reading = await view.read(path);
  return reading.state === "unreadable"
    ? !hasReason(reading.reason, "not-collected")
    : reading.state !== "absent";
}
