// Updates the values in settings files that change when a node's CA is renewed.
import type { Facts, SettingFacts } from "../../checks/facts.ts";
import { formatAddress } from "../../model/address.ts";
import type { Notice } from "../../model/plan/notice.ts";
import type { PlannedWrite } from "../common/planned-write.ts";

/** Returns the writes that update a distribution's settings files when a CA is renewed, one for each file with changed values. */
export function planSettingWrites(facts: Facts): readonly PlannedWrite[] {
  const byFile = new Map<string, readonly SettingFacts[]>();
  for (const one of changedIn(facts)) {
    const address = formatAddress(one.object.address);
    byFile.set(address, [...(byFile.get(address) ?? []), one]);
  }
  return [...byFile].flatMap(([address, all]): readonly PlannedWrite[] => {
    const [first] = all;
    if (first === undefined) return [];
    const fields = all.map(({ setting: { name, from, to } }) => ({ name, from, to }));
    return [{ address, facts: first.object, content: { form: "json", fields }, isKey: false }];
  });
}

export function settingNotices(facts: Facts): readonly Notice[] {
  return changedIn(facts).map(({ setting: { name, from, to }, object: { address } }) => ({
    code: "setting-changed",
    node: address.node,
    path: address.path,
    name,
    from,
    to,
  }));
}

function changedIn({ authorities, settings = [] }: Facts): readonly SettingFacts[] {
  const nodes = new Set(
    [...authorities.values()].flatMap(({ slot, plannedIssue }) =>
      plannedIssue?.isRenewed === true ? [slot.node] : [],
    ),
  );
  return settings.filter(({ setting: { file, from, to } }) => nodes.has(file.node) && from !== to);
}
