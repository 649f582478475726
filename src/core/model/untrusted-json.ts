// Lenient accessors for untrusted JSON or YAML. A value of the wrong type is returned as an empty value of the expected type.

export type Json = Readonly<Record<string, unknown>>;

export function objectOrEmpty(value: unknown): Json {
  return isObject(value) ? value : {};
}

export function arrayOrEmpty(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

export function stringOrEmpty(value: unknown): string {
  return typeof value === "string" ? value : "";
}

export function isObject(value: unknown): value is Json {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Parses UTF-8 JSON. Returns null if the bytes are not valid. */
export function tryParseJsonBytes(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(bytes));
  } catch {
    return null;
  }
}
