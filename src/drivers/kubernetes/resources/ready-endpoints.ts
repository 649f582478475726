// Parses the pods to which an EndpointSlice sends traffic.
import type { IEndpointSlice } from "kubernetes-models/discovery.k8s.io/v1/EndpointSlice";
import * as s from "./schema.ts";

const parseSlice = s.parser<IEndpointSlice>()(
  s.object({
    endpoints: s.list(
      s.object({ conditions: s.object({ ready: s.flagOr(true) }), targetRef: s.object({ uid: s.text }) }),
    ),
  }),
);

/** Returns the UIDs of the ready endpoints. */
export function parseReadyEndpoints(slice: unknown): readonly string[] {
  return parseSlice(slice).endpoints.flatMap(({ conditions, targetRef }) =>
    conditions.ready ? targetRef.uid : [],
  );
}
