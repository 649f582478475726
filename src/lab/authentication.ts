// The authenticators of the fake components: client certificates, the front proxy's headers and service account tokens.
import { createPublicKey, verify, X509Certificate } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { TLSSocket } from "node:tls";
import { objectOrEmpty, stringOrEmpty } from "../core/model/untrusted-json.ts";
import { createValidityCheck } from "./credentials.ts";
import type { Flags } from "./flags.ts";

/** Returns the PEM blocks of the file that a flag names, or none if the flag or the file is missing. */
export function readPemBlocks(flags: Flags, name: string): readonly string[] {
  const path = flags.get(name);
  if (path === undefined || !existsSync(path)) return [];
  return readFileSync(path, "utf8").match(/-----BEGIN [^-]+-----[^-]+-----END [^-]+-----/g) ?? [];
}

/** Checks whether the client presented a valid certificate that one of `authorities` signed directly. */
export function isClientSignedBy({ socket }: IncomingMessage, authorities: readonly string[]): boolean {
  const client = socket instanceof TLSSocket ? socket.getPeerX509Certificate() : undefined;
  if (client === undefined || !createValidityCheck(client.toString())()) return false;
  return authorities.some((pem) => {
    const authority = new X509Certificate(pem);
    return client.checkIssued(authority) && client.verify(authority.publicKey);
  });
}

/** Checks whether a front proxy with a certificate of one of `authorities` sent the request on behalf of a user. */
export function isFromFrontProxy(request: IncomingMessage, authorities: readonly string[]): boolean {
  return request.headers["x-remote-user"] !== undefined && isClientSignedBy(request, authorities);
}

/** Returns the response to a TokenReview. Only the token's signature is checked, and it must use SHA-256. */
export function reviewToken(body: string, publicKeys: readonly string[]): object {
  const review = objectOrEmpty(JSON.parse(body));
  const [header, claims, signature = ""] = stringOrEmpty(objectOrEmpty(review["spec"])["token"]).split(".");
  const authenticated = publicKeys.some((pem) =>
    verify(
      "sha256",
      Buffer.from(`${header}.${claims}`),
      { key: createPublicKey(pem), dsaEncoding: "ieee-p1363" },
      Buffer.from(signature, "base64url"),
    ),
  );
  return { ...review, status: { authenticated } };
}
