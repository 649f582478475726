// A node that was collected elsewhere, in the place of the local one: its files from the text of `perennial collect`.
import { resolve } from "node:path";
import { Readable } from "node:stream";
import { fileAddress } from "../../core/model/address.ts";
import { AppError } from "../../core/model/errors.ts";
import { type Collected, parseCollected } from "../../core/policy/collected.ts";
import { formHeadBytes, textFormOf } from "../../core/policy/text-form.ts";
import { readText } from "../../drivers/shared/files/text-input.ts";
import { openFactsStore } from "../../drivers/store/facts.ts";
import { openFileStore } from "../../drivers/store/files.ts";
import type { ReadableNode } from "./place.ts";

export interface CollectedNode extends ReadableNode {
  readonly collected: Collected;
}

export function isCollected(node: ReadableNode): node is CollectedNode {
  return "collected" in node;
}

/** A node's text is some 100 KB; with long logs a few MB. */
const limitBytes = 64 * 1024 * 1024;

/** Throws `input-unreadable` for what is not there, and the store's errors. */
export async function readFacts(path: string): Promise<Uint8Array> {
  const store = openFileStore({ root: "/", node: "local" });
  try {
    const found = await store.read(fileAddress("local", resolve(path)), { limitBytes });
    if (found.state === "absent")
      throw new AppError("input-unreadable", { path, reason: "there is no such file" });
    return found.bytes;
  } finally {
    store.close();
  }
}

/** What was packed on the way is unpacked. @throws AppError `input-packed` for what another program opens */
export async function unpackedFacts(bytes: Uint8Array, path: string): Promise<Uint8Array> {
  if (textFormOf(bytes.subarray(0, formHeadBytes)).kind === "text") return bytes;
  const pieces: string[] = [];
  const end = await readText(Readable.from([bytes]), (text) => void pieces.push(text));
  if (end.state !== "foreign") return Buffer.from(pieces.join(""), "utf8");
  if (end.form === "binary" || end.form === "image") return bytes;
  throw new AppError("input-packed", { path, form: end.form });
}

/** Throws `facts-damaged`; `path` is where the text came from. */
export function collectedNode(text: Uint8Array, path: string): CollectedNode {
  const collected = parseCollected(text, path);
  return {
    root: "/",
    collected,
    hostName: collected.hostName ?? "node",
    openStore: (node) => openFactsStore(collected, node),
    running: async () => Promise.resolve(collected.running),
  };
}
