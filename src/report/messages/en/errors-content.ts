// English: errors in file contents: DER, PEM, keys, YAML and profiles.
import type { ErrorMessages } from "../types.ts";

export const errorsContent = {
  "der-malformed": (p) => `not valid DER at byte ${p.offset}: ${p.reason}`,
  "pem-malformed": (p) => `not valid PEM at line ${p.line}: ${p.reason}`,
  "certificate-malformed": (p) => `not a valid certificate: ${p.reason}`,
  "key-malformed": (p) => `not a valid private key: ${p.reason}`,
  "key-encrypted": (p) => `the private key is encrypted (${p.format}) and cannot be used`,
  "key-unsupported": (p) => `keys of type ${p.algorithm} are not supported`,
  "issue-refused": (p) => `failed to issue the certificate: ${p.reason}`,
  "value-invalid": (p) =>
    `${p.what} ${p.value === "" ? "is empty" : `${p.value} is not valid`}: expected ${p.expected}`,
  "yaml-malformed": (p) => `not valid YAML at line ${p.line}: ${p.reason}`,
  "kubeconfig-malformed": (p) => `not a valid kubeconfig: ${p.reason}`,
  "splice-unsafe": (p) => `the file cannot be edited without changing other parts of it: ${p.reason}`,
  "manifest-malformed": (p) => `not a valid static pod manifest: ${p.reason}`,
  "profile-invalid": (p) => `profile ${p.profile} is not valid: ${p.reason}`,
  "profile-unknown": (p) => `profile ${p.profile} not found`,
} satisfies Partial<ErrorMessages>;
