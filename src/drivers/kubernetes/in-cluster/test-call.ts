// Makes the API server call the backend of one caller, with a request that changes nothing.
import type { CallResult } from "../../../core/checks/in-cluster/facts.ts";
import type { CallerRef } from "../../../core/model/cluster/in-cluster.ts";
import { isAppError } from "../../../core/model/errors.ts";
import { foreignText } from "../../../core/model/reason.ts";
import { getDeadlineMs } from "../../system/deadlines.ts";
import type { KubeClient } from "../client/client.ts";
import { objectPath } from "../objects.ts";
import { type Webhook, parseWebhookConfiguration } from "../resources/webhook-configurations.ts";
import { withApiReader } from "./api-reader.ts";
import { parseCallers } from "./parse-callers.ts";
import { sendCalls } from "./send-calls.ts";
import { listTestWrites, type TestWrite } from "./test-writes.ts";

const notSent = { state: "not-sent" } as const;
const maxWrites = 6;

/** Implements `ClusterApi.call`. */
export async function sendTestCall(client: KubeClient, caller: CallerRef): Promise<CallResult> {
  const object = await client.get(objectPath(caller.object));
  if (object === null) return notSent;
  if (caller.webhook === null) {
    const [called] = await withApiReader(client, undefined, (reader) =>
      sendCalls(reader, parseCallers(caller.kind, object)),
    );
    return called?.call ?? notSent;
  }
  const webhook = parseWebhookConfiguration(object).webhooks.find(({ name }) => name === caller.webhook);
  // The API server rejects a dry run instead of calling a webhook that may have side effects.
  if (webhook === undefined || !["None", "NoneOnDryRun"].includes(webhook.sideEffects)) return notSent;
  let sent = 0;
  for await (const write of listTestWrites(client, webhook)) {
    const result = await sendWrite(client, write, webhook);
    if (result.state !== "not-sent" || ++sent === maxWrites) return result;
  }
  return notSent;
}

/** Errors of the connection. A webhook that responds with an error may only be unable to handle the test object. */
const connectionFailure =
  /x509:|tls:|dial |no endpoints available|service "[^"]*" not found|deadline exceeded/;

async function sendWrite(
  client: KubeClient,
  { verb, path, body }: TestWrite,
  { name, failurePolicy, matchConditions }: Webhook,
): Promise<CallResult> {
  try {
    await client[verb](path, body, { dryRun: true, deadlineMs: getDeadlineMs("apiAdmission") });
    // An accepted write proves nothing if the API server may have skipped the webhook or ignored its failure.
    const isCertain = failurePolicy !== "Ignore" && matchConditions.length === 0;
    return isCertain ? { state: "succeeded" } : notSent;
  } catch (error) {
    if (!isAppError(error, "api-refused")) throw error;
    const { message } = error.params;
    if (message.includes(`admission webhook "${name}" denied the request`)) return { state: "succeeded" };
    const isOwnFailure =
      message.includes(`failed calling webhook "${name}"`) && connectionFailure.test(message);
    return isOwnFailure ? { state: "failed", message: foreignText(message) } : notSent;
  }
}
