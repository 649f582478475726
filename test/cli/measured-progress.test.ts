// The progress of transfers and key generation, as the status line and the notices about long waits show it.
import { expect, it } from "vitest";
import { createKeyPregenerator } from "../../src/app/target/key-pregenerator.ts";
import type { Activity } from "../../src/core/model/activity.ts";
import { parseKeySpec, type PrivateKey } from "../../src/core/pki/keys.ts";
import { subscribeToActivities } from "../../src/drivers/system/activities.ts";
import { describeActivities } from "../../src/report/text/runs/activity-text.ts";

it.each([
  ["en", "etcd's data on m1 (120 of 400 MiB), a command on m2"],
  ["zh", "m1 etcd 数据复制（120/400 MiB）、m2 命令结束"],
] as const)("shows a transfer in place of its calls (%s)", (lang, text) => {
  const activities: readonly Activity[] = [
    { kind: "etcd-data", node: "m1", getProgress: () => ({ done: 120 * 2 ** 20, total: 400 * 2 ** 20 }) },
    { kind: "request", node: "m1" },
    { kind: "shell", node: "m2" },
  ];
  expect(describeActivities(activities, lang)).toBe(text);
});

it("counts the generated keys until the last one exists", async ({ onTestFinished }) => {
  const pending = new Set<Activity>();
  onTestFinished(
    subscribeToActivities(({ type, activity }) =>
      type === "start" ? pending.add(activity) : pending.delete(activity),
    ),
  );
  const finishers: ((key: PrivateKey) => void)[] = [];
  const generator = createKeyPregenerator({
    generate: () => new Promise((resolve) => finishers.push(resolve)),
  });
  const shown: string[] = [];
  for (const key of [1, 2, 3].map(() => generator.generate(parseKeySpec("RSA-4096")))) {
    finishers.shift()?.({} as PrivateKey);
    await key;
    shown.push(describeActivities([...pending], "en"));
  }
  expect(shown).toEqual(["key generation (1 of 3)", "key generation (2 of 3)", ""]);
});
