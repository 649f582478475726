// Shortens file addresses for display.
import { mapStrings } from "./escape.ts";

/**
 * Removes the store prefix from every formatted address in `text`, leaving `m1:/etc/kubernetes/admin.conf`.
 * Certificates signed by an external CA are local files, so the node name is also removed from their addresses.
 */
export function withoutStore(text: string): string {
  return text
    .replaceAll(/(?<![\w-])file:(?=[^\s:/#]+:\/)/g, "")
    .replaceAll(/(?<![\w-])answer:[^\s:/#]*:(?=\/)/g, "");
}

/** Applies {@link withoutStore} to every string in the parameters of a message. */
export function withoutStores<T>(params: T): T {
  return mapStrings(params, withoutStore);
}
