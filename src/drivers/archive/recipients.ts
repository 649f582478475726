// Reads and validates age recipients. Each argument is a public key (`age1...`) or a file with one key per line.
import { readFileSync, statSync } from "node:fs";
import { decodeTextFile as decoded } from "../../core/formats/text-form.ts";
import { AppError } from "../../core/model/errors.ts";
import type { RecipientProblem } from "../../core/model/faults.ts";
import { errnoOf } from "../system/errno.ts";
import { loadAge } from "./age.ts";

const limitBytes = 256 * 1024;

/**
 * Validates age recipients (public keys) with a trial encryption, and returns them without duplicates. Each argument is a key or a
 * file of keys.
 * @throws AppError `recipient-invalid`
 */
export async function readRecipients(inputs: readonly string[]): Promise<readonly string[]> {
  const all = inputs.flatMap((text) => (isFile(text) ? fromFile(text) : [{ text: text.trim(), from: "" }]));
  for (const one of all) await tryRecipient(one);
  return [...new Set(all.map(({ text }) => text))];
}

interface RecipientInput {
  readonly text: string;
  /** The source of the recipient as `FILE:LINE`; empty if it was passed directly. */
  readonly from: string;
}

/** Checks whether an argument is a path. Anything that looks like a key is treated as one, even if a file has that name. */
function isFile(text: string): boolean {
  return problemOf(text.trim()) === "not-a-recipient";
}

function fromFile(path: string): readonly RecipientInput[] {
  const lines = readRecipientFile(path).split(/\r\n?|\n/);
  const found = lines.flatMap((line, index) => {
    const text = line.trim();
    return text === "" || text.startsWith("#") ? [] : [{ text, from: `${path}:${index + 1}` }];
  });
  if (found.length === 0)
    throw new AppError("recipient-invalid", { given: path, from: "", problem: "file-empty" });
  return found;
}

/** Reads a recipients file. A missing file is reported as `not-a-recipient`, because the argument may be a mistyped key. */
function readRecipientFile(path: string): string {
  const fail = (problem: RecipientProblem, cause?: unknown): never => {
    throw new AppError("recipient-invalid", { given: path, from: "", problem }, { cause });
  };
  try {
    const stats = statSync(path);
    if (!stats.isFile() || stats.size > limitBytes) return fail("file-unreadable");
    return decoded(readFileSync(path)) ?? fail("file-unreadable");
  } catch (error) {
    const code = errnoOf(error);
    if (code === null) throw error;
    return fail(code === "ENOENT" ? "not-a-recipient" : "file-unreadable", error);
  }
}

async function tryRecipient({ text, from }: RecipientInput): Promise<void> {
  const problem = problemOf(text) ?? (await tryEncryption(text));
  if (problem === null) return;
  // Never echo a secret key or an unrecognized line of a file. The cause is omitted because the library's errors quote their
  // input.
  const isShown = problem !== "identity" && (from === "" || problem !== "not-a-recipient");
  throw new AppError("recipient-invalid", { given: isShown ? text : "", from, problem });
}

async function tryEncryption(text: string): Promise<"damaged" | null> {
  const { Encrypter } = await loadAge();
  try {
    const encrypter = new Encrypter();
    encrypter.addRecipient(text);
    await encrypter.encrypt(new Uint8Array());
    return null;
  } catch {
    return "damaged";
  }
}

/**
 * Returns why the text is not a supported recipient, or null if its format is valid. In Bech32 the last `1` ends the prefix, so
 * `age1NAME1...` belongs to a plugin.
 */
function problemOf(text: string): RecipientProblem | null {
  if (/AGE-SECRET-KEY-|AGE-PLUGIN-|PRIVATE KEY/i.test(text)) return "identity";
  if (/^(ssh-|ecdsa-)/.test(text)) return "ssh";
  if (/^age1((pq|tag|tagpq)1)?[02-9ac-hj-np-z]+$/.test(text)) return null;
  if (/^age1[a-z0-9-]+1[02-9ac-hj-np-z]+$/.test(text)) return "plugin";
  return text.startsWith("age1") ? "damaged" : "not-a-recipient";
}
