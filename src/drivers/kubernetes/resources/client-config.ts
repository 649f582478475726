// The schema of the settings with which the API server calls a webhook or an aggregated API.
import * as s from "./schema.ts";

export const serviceReference = s.objectOrNull({ namespace: s.text, name: s.text, port: s.numberOr(443) });
export const clientConfig = s.object({ service: serviceReference, url: s.text, caBundle: s.textOrNull });
export type ClientConfig = s.Parsed<typeof clientConfig>;
