// What people's keyboards, chats and pages put where YAML has a character of its own: named in place of what the parser makes of it. Pure.
import type { Reason } from "../model/reason.ts";

interface Slip {
  readonly reason: Reason;
  readonly line: number;
}

/** Behind a key, or what a line is indented with. No-break and full-width spaces are none to YAML. */
const key = String.raw`^ *(?:- +)?[\w./-]+`;
const slips: readonly (readonly [RegExp, Reason])[] = [
  [/^ *```/, "a line of ``` is left of the page it was copied from"],
  [new RegExp(`${key}：`), "a full-width colon stands where a colon and a space belong"],
  [
    new RegExp(`(?:^ *(?:- *)?|${key}:)[\u00A0\u3000]`),
    "a no-break or full-width space stands where a space belongs",
  ],
  // No address or URL in a list.
  [/^ *[A-Za-z]+:[^\s/]/, "there is no space behind the colon"],
];

/** The slip on the line where a parser gave up, or beside it; null for none that is known. */
export function slipNear(text: string, faultLine: number): Slip | null {
  const lines = text.split(/\r\n|[\r\n]/);
  for (const line of [faultLine, faultLine - 1, faultLine + 1]) {
    const content = lines[line - 1] ?? "";
    const found = slips.find(([pattern]) => pattern.test(content));
    if (found) return { reason: found[1], line };
  }
  return null;
}
