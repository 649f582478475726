// Parses the addresses in plans and journals. This is separate from address.ts because the parameters of errors depend on that module.
import { type StoredAddress, tryParseAddress } from "./address.ts";
import { AppError } from "./errors.ts";
import { makeReason } from "./reason.ts";

/** Parses the output of `formatAddress`; throws `value-invalid`. */
export function parseAddress(text: string): StoredAddress {
  const address = tryParseAddress(text);
  if (address !== null) return address;
  throw new AppError("value-invalid", {
    what: makeReason("value-address"),
    value: text,
    expected: makeReason("expect-address"),
  });
}
