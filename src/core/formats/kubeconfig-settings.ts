// Reads the settings of a kubeconfig that decide whether an entry works, other than its certificates and its server.
import { emptyMap, isGiven, readNamedEntries } from "./kubeconfig.ts";
import { child, type YamlMap } from "./yaml/yaml-tree.ts";

export interface EntrySettings {
  /** A setting that client-go rejects, and the one with which it conflicts. */
  readonly conflict?: readonly [setting: string, other: string];
  /** Set if requests pass through a proxy or impersonate another user, whose effect the file does not show. */
  readonly isIndirect?: true;
}

/** Source: k8s.io/client-go, tools/clientcmd/validation.go and transport/transport.go. */
const conflicts = [
  ["insecure-skip-tls-verify", "certificate-authority-data"],
  ["insecure-skip-tls-verify", "certificate-authority"],
  ["certificate-authority", "certificate-authority-data"],
  ["client-certificate", "client-certificate-data"],
  ["client-key", "client-key-data"],
  ["username", "token"],
] as const;

export function readEntrySettings(
  root: YamlMap,
  names: Readonly<Record<"cluster" | "user", string | undefined>>,
): EntrySettings {
  const [cluster = emptyMap, user = emptyMap] = (["cluster", "user"] as const).map(
    (kind) => readNamedEntries(root, `${kind}s`, kind).find(({ name }) => name === names[kind])?.body,
  );
  const isSet = (key: string): boolean => {
    const node = child(/^(?:insecure|certificate|proxy)-/.test(key) ? cluster : user, key);
    return key === "insecure-skip-tls-verify"
      ? node?.kind === "scalar" && /^(?:true|yes|on)$/i.test(node.text)
      : isGiven(node);
  };
  const conflict = conflicts.find((pair) => pair.every(isSet));
  return { ...(conflict && { conflict }), ...(["proxy-url", "as"].some(isSet) && { isIndirect: true }) };
}
