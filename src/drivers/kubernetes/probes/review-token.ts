// Tests whether one API server accepts tokens that a service account key signed.
import { randomUUID } from "node:crypto";
import type { ProbeOutcome } from "../../../core/checks/key-rotation/probe-results.ts";
import {
  probeAccount,
  probeAudience,
  signProbeToken,
} from "../../../core/checks/key-rotation/probe-token.ts";
import { ReasonError, foreignText } from "../../../core/model/reason.ts";
import { type Json, stringOrEmpty } from "../../../core/model/untrusted-json.ts";
import type { PrivateKey } from "../../../core/pki/keys.ts";
import { parseAnyObject } from "../resources/any-object.ts";
import { parseTokenReview } from "../resources/reviews.ts";
import { describeProbeError, describeRefusal, failAs, type Probe } from "./probe.ts";

const accountPath = `/api/v1/namespaces/${probeAccount.namespace}/serviceaccounts/${probeAccount.name}`;
const reviewPath = "/apis/authentication.k8s.io/v1/tokenreviews";

/**
 * Signs a token with `key` and submits it in a TokenReview, which the server evaluates with the keys that it has loaded.
 * If `issuer` is null, it is read from the server.
 */
export async function reviewProbeToken(
  { client, options }: Probe,
  key: PrivateKey,
  issuer: string | null,
): Promise<ProbeOutcome> {
  const call = async (path: string, body?: Json): Promise<Json> => {
    const request = body ? client.create(path, body, options) : client.get(path, options);
    const response = await request.catch((error: unknown) => failAs(path, error));
    if (response === null) throw new ReasonError(describeRefusal(path, { status: 404 }));
    return response;
  };
  try {
    const token = signProbeToken(key, {
      issuer: issuer ?? stringOrEmpty((await call("/.well-known/openid-configuration"))["issuer"]),
      uid: parseAnyObject(await call(accountPath)).metadata.uid,
      id: randomUUID(),
      at: Date.now(),
    });
    const spec = { token, audiences: [probeAudience] };
    const review = { apiVersion: "authentication.k8s.io/v1", kind: "TokenReview", spec };
    const { status } = parseTokenReview(await call(reviewPath, review));
    if (status.authenticated) return { found: "accepted" };
    return {
      found: "refused",
      ...(status.error !== null && { reason: foreignText(status.error.slice(0, 200)) }),
    };
  } catch (error) {
    return { found: "unreachable", reason: describeProbeError(error) };
  }
}
