// A secret that is given in place of the path of its file is not printed.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { runCli } from "../support/cli.ts";
import { freshFolder } from "../support/fixtures.ts";

function write(text: string): string {
  const path = join(freshFolder(), "file");
  writeFileSync(path, text, { mode: 0o600 });
  return path;
}

const notify = (keys: string) => ["--notify", write(`receivers: [{ kind: dingtalk, ${keys} }]`)];

it.each([
  [
    "--database",
    "contains the URL",
    () => ["--database", "postgres://perennial:hunter2@127.0.0.1:1/perennial"],
  ],
  ["--database", "contains the URL", () => ["--database", "host=127.0.0.1 password=hunter2"]],
  ["--notify", "configuration file", () => ["--notify", "https://127.0.0.1:1/hunter2"]],
  ["url_file", "contains the URL", () => notify('url_file: "https://127.0.0.1:1/hunter2"')],
  [
    "secret_file",
    "contains the secret",
    () => notify(`url_file: ${write("https://127.0.0.1:1/")}, secret_file: hunter2`),
  ],
])("names %s instead of its value, and asks for a file (%s)", async (setting, hint, args) => {
  const { out, err } = await runCli(["serve", freshFolder(), "--state-dir", freshFolder(), ...args()]);
  expect(out + err).not.toContain("hunter2");
  expect(err).toContain(`failed to read the file specified by ${setting}`);
  expect(err).toContain(hint);
});
