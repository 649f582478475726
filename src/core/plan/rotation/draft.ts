// Collects the edits of one stage, so that a file that holds several rotated keys is written once.
import type { ObjectFacts } from "../../checks/facts.ts";
import type { NodeName } from "../../model/address.ts";
import type { RotatedKey } from "../../model/plan/key-rotation.ts";
import { equalBytes } from "../../pki/der.ts";
import { realPath, type RotationFile } from "./files.ts";

export interface DraftWrite {
  readonly object: ObjectFacts;
  /** The bytes, or the key whose new private half is written. That half is looked up only if the stage runs. */
  readonly content: Uint8Array | RotatedKey;
  /** The keys whose trust or signer this write changes. */
  readonly keys: readonly RotatedKey[];
}

export class Draft {
  readonly #writes = new Map<string, DraftWrite>();
  readonly removals: ObjectFacts[] = [];
  /** The real paths of the files that gain or lose a cross-signed certificate. */
  readonly chains = new Set<string>();

  /** The writes in the order of their first edit. */
  get writes(): readonly DraftWrite[] {
    return [...this.#writes.values()];
  }

  /** Returns the content of a file with the edits so far. */
  read({ object, bytes }: RotationFile): Uint8Array {
    const content = this.#writes.get(realPath(object))?.content;
    return content instanceof Uint8Array ? content : bytes;
  }

  write(key: RotatedKey | null, object: ObjectFacts, content: DraftWrite["content"]): void {
    const known = this.#writes.get(realPath(object));
    const keys = [...(known?.keys ?? []), ...(key ? [key] : [])];
    this.#writes.set(realPath(object), { object: known?.object ?? object, content, keys });
  }

  /** Records a write only if `change` alters the content. */
  edit(key: RotatedKey, file: RotationFile, change: (bytes: Uint8Array) => Uint8Array): void {
    const before = this.read(file);
    const after = change(before);
    if (!equalBytes(before, after)) this.write(key, file.object, after);
  }

  /** Edits the chain in a certificate file, which affects only the processes that present it. */
  editChain(file: RotationFile, change: (bytes: Uint8Array) => Uint8Array): void {
    const after = change(this.read(file));
    if (equalBytes(this.read(file), after)) return;
    this.write(null, file.object, after);
    this.chains.add(realPath(file.object));
  }

  listWritten(key: RotatedKey, node: NodeName): readonly ObjectFacts[] {
    return this.writes.flatMap(({ object, keys }) =>
      object.address.node === node && keys.includes(key) ? [object] : [],
    );
  }
}
