// The notices of an address change. Each concerns what the operator does afterwards, so the result repeats them.
import type { Reason } from "../reason.ts";

export type AddressNotice =
  /** Removing `from` would also delete `to`. `reason` is set if that could not be checked. */
  | {
      readonly code: "secondary-address";
      readonly node: string;
      readonly from: string;
      readonly to: string;
      readonly reason?: Reason;
    }
  /** The pods of the network plugin on the moved nodes, as `NAMESPACE/NAME`. */
  | { readonly code: "plugin-pods"; readonly pods: readonly string[] }
  /** The Node annotations and the plugin's settings that contain an old address, as `OBJECT (KEY)`. */
  | { readonly code: "plugin-annotations"; readonly references: readonly string[] }
  | { readonly code: "plugin-settings"; readonly references: readonly string[] }
  /** `reason` is absent if the API is down. */
  | { readonly code: "plugin-unknown"; readonly reason?: Reason }
  | { readonly code: "members-omitted"; readonly names: readonly string[] }
  | { readonly code: "peer-urls-kept"; readonly version: string };

const codes: Readonly<Record<AddressNotice["code"], true>> = {
  "secondary-address": true,
  "plugin-pods": true,
  "plugin-annotations": true,
  "plugin-settings": true,
  "plugin-unknown": true,
  "members-omitted": true,
  "peer-urls-kept": true,
};

export function isAddressNotice({ code }: { readonly code: string }): boolean {
  return Object.hasOwn(codes, code);
}
