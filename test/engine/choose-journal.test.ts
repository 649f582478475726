// Choosing the authoritative journal of a run among several copies.
import { describe, expect, it } from "vitest";
import { chooseJournal } from "../../src/engine/journal/choose-journal.ts";
import { encodeEntries } from "../../src/engine/journal/read-journal.ts";
import { codeOf } from "../support/failures.ts";

type Known = Parameters<typeof chooseJournal<string>>[0][number];

/** One entry per token. */
function journal(from: string, ...tokens: readonly number[]): Known {
  const fields = tokens.map((token, at) => ({ at, token, body: { type: "all-staged" } as const }));
  return { from, path: from, entries: encodeEntries(fields).added };
}

describe("chooseJournal", () => {
  it("picks the longest copy when the others are prefixes of it", () => {
    const all = [journal("m1", 5), journal("m2", 5, 5, 5), journal("m3", 5, 5)];
    expect(chooseJournal(all)?.from).toBe("m2");
    expect(chooseJournal([journal("here", 5, 5), journal("m1", 5, 5)])?.from).toBe("here");
    expect(chooseJournal([])).toBeUndefined();
  });

  it("picks the copy with the higher token when two diverge, even if it is shorter", () => {
    const first = journal("first", 5, 5, 5, 5, 5);
    const second = journal("second", 5, 5, 6);
    expect(chooseJournal([first, second])?.from).toBe("second");
    expect(chooseJournal([second, first])?.from).toBe("second");
  });

  it("picks no copy when they diverge under the same token", async () => {
    const one = journal("m1", 5, 5);
    const other: Known = {
      from: "m2",
      path: "m2",
      entries: encodeEntries([...one.entries.slice(0, 1), { at: 9, token: 5, body: { type: "all-staged" } }])
        .added,
    };
    expect(await codeOf(Promise.resolve().then(() => chooseJournal([one, other])))).toBe("journal-damaged");
  });
});
