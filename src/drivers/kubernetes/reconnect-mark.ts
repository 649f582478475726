// Makes API servers open new connections to a backend. They cache one client for each `caBundle`, compared byte by byte, so a
// comment at the end of the bundle gives them a new client that trusts the same CAs (k8s.io/apiserver pkg/util/webhook/client.go).
import { readPointer } from "../../core/codec/json-fields.ts";
import type { CallerRef } from "../../core/model/cluster/in-cluster.ts";
import { distinctBy } from "../../core/model/distinct.ts";
import { isAppError } from "../../core/model/errors.ts";
import { findBundlePointer } from "../../core/plan/repair/caller-bundle.ts";
import type { KubeClient } from "./client/client.ts";
import { objectPath } from "./objects.ts";

/**
 * Applies `change` to the bundle of each caller. An object that may not be patched, or whose bundle another client changes at the
 * same moment, is skipped: the mark only avoids failed requests, and is harmless if it stays.
 */
export async function changeBundles(
  client: KubeClient,
  callers: readonly CallerRef[],
  change: (bundle: string) => string,
): Promise<void> {
  for (const { object: ref } of distinctBy(callers, ({ object }) => objectPath(object))) {
    const path = objectPath(ref);
    const object = (await client.get(path)) ?? {};
    const patch = callers
      .flatMap((caller) =>
        objectPath(caller.object) === path ? (findBundlePointer(caller, object) ?? []) : [],
      )
      .flatMap((pointer) => {
        const old = readPointer(object, pointer);
        if (old === null || change(old) === old) return [];
        return [
          { op: "test", path: pointer, value: old },
          { op: "replace", path: pointer, value: change(old) },
        ];
      });
    if (patch.length === 0) continue;
    await client.patch(path, patch).catch((error: unknown) => {
      if (!isAppError(error, "api-refused")) throw error;
    });
  }
}
