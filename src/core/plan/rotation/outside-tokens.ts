// Finds the systems outside the cluster that sign or verify service account tokens, from the API servers' flags. Pure.
import type { Facts } from "../../checks/facts.ts";
import type { TokenSettings } from "../../model/cluster/processes.ts";
import { distinctBy } from "../../model/distinct.ts";
import type { Dependant, RotationRecord } from "../../model/plan/key-rotation.ts";
import type { RotationFiles } from "./files.ts";
import { listKeyPlaces } from "./holders.ts";

function listTokenSettings({ inventory }: Facts): readonly TokenSettings[] {
  return inventory.nodes.flatMap(({ processes = [] }) => processes.flatMap(({ tokens }) => tokens ?? []));
}

/** Returns the `--service-account-signing-endpoint` of any API server. */
export function findExternalSigner(facts: Facts): string | undefined {
  return listTokenSettings(facts).find(({ signingEndpoint }) => signingEndpoint)?.signingEndpoint;
}

/** Returns the URLs at which outside verifiers look for the public keys, each with its name for `--ignore`. */
export function listOutsideVerifiers(
  facts: Facts,
): readonly { readonly name: string; readonly url: string }[] {
  const verifiers = listTokenSettings(facts).flatMap(({ issuer, jwksUri }) => {
    const url = parseOutsideUrl(jwksUri) ?? parseOutsideUrl(issuer);
    if (url === null) return [];
    // The rest of a URL can contain credentials.
    const location = `${url.host}${url.pathname}`.replace(/\/$/, "");
    return { name: `verifier/${location}`, url: `https://${location}` };
  });
  return distinctBy(verifiers, ({ name }) => name);
}

/** OpenID discovery needs an HTTPS URL. The default issuer is the API's Service, which always has the current keys. */
function parseOutsideUrl(text = ""): URL | null {
  const url = URL.canParse(text) ? new URL(text) : null;
  return url?.protocol === "https:" && !/^kubernetes(\.default(\.svc(\..*)?)?)?$/.test(url.hostname)
    ? url
    : null;
}

/** Returns the outside verifiers until a node signs with the new key. After that, stopping would not protect them. */
export function listVerifierDependants(
  facts: Facts,
  files: RotationFiles,
  { keys }: RotationRecord,
): readonly Dependant[] {
  const key = keys.find(({ name }) => name === "sa");
  if (!key || key.isLost || listKeyPlaces(facts, files, key).some(({ holds }) => holds === "new")) return [];
  return listOutsideVerifiers(facts).map(({ name }) => ({
    kind: "verifier",
    name,
    key: "sa",
    why: "may-lack-new-key",
  }));
}
