// Tests whether one API server accepts tokens that a service account key signed.
import { randomUUID } from "node:crypto";
import { ReasonError } from "../../core/model/reason.ts";
import type { PrivateKey } from "../../core/pki/keys.ts";
import type { ProbeOutcome } from "../../core/policy/key-rotation/probe-results.ts";
import { probeAccount, probeAudience, signProbeToken } from "../../core/policy/key-rotation/probe-token.ts";
import { describeApiFailure, type SendApiRequest } from "./api-server.ts";
import { describeRequestError } from "./probes.ts";

const accountPath = `/api/v1/namespaces/${probeAccount.namespace}/serviceaccounts/${probeAccount.name}`;
const reviewPath = "/apis/authentication.k8s.io/v1/tokenreviews";
const bodyLimit = 2 ** 20;

/** The fields that are read from the ServiceAccount, the OpenID configuration and the TokenReview. */
interface ResponseFields {
  readonly metadata?: { readonly uid?: string };
  readonly issuer?: string;
  readonly status?: { readonly authenticated?: boolean; readonly error?: string };
}

/**
 * Signs a token with `key` and submits it in a TokenReview, which the server evaluates with the keys that it has loaded.
 * `send` verifies the server's certificate. If `issuer` is null, it is read from the server.
 */
export async function reviewProbeToken(
  send: SendApiRequest,
  key: PrivateKey,
  issuer: string | null,
): Promise<ProbeOutcome> {
  const call = async (path: string, body?: object): Promise<ResponseFields> => {
    const response = await send(body ? "POST" : "GET", path, body, bodyLimit);
    if (response.status !== 200 && response.status !== 201)
      throw new ReasonError(describeApiFailure(path, response));
    return JSON.parse(response.body) as ResponseFields;
  };
  try {
    const token = signProbeToken(key, {
      issuer: issuer ?? (await call("/.well-known/openid-configuration")).issuer ?? "",
      uid: (await call(accountPath)).metadata?.uid ?? "",
      id: randomUUID(),
      at: Date.now(),
    });
    const spec = { token, audiences: [probeAudience] };
    const { status } = await call(reviewPath, {
      apiVersion: "authentication.k8s.io/v1",
      kind: "TokenReview",
      spec,
    });
    if (status?.authenticated === true) return { found: "accepted" };
    return { found: "refused", ...(status?.error !== undefined && { reason: status.error.slice(0, 200) }) };
  } catch (error) {
    return { found: "unreachable", reason: describeRequestError(error) };
  }
}
