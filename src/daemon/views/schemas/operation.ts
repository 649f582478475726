// The schemas of repairs, CSR approvals and key rotations.
import * as v from "valibot";
import { operationNames, operationOptionNames } from "../../../core/model/plan/operation-request.ts";
import { describe, flag, text, texts } from "./common.ts";
import { roleSchema } from "./session.ts";

export const operationNameSchema = describe(
  v.picklist(operationNames),
  "The equivalent of `perennial repair`, `csr approve`, `rotate` or `rotate finish`.",
);

const names = (description: string) =>
  describe(
    v.pipe(v.array(v.pipe(v.string(), v.regex(/^\w[\w./:@-]{0,511}$/))), v.maxLength(100)),
    description,
  );

export const operationRequestSchema = v.strictObject({
  operation: operationNameSchema,
  names: v.exactOptional(names("The arguments of the command, such as `webhook/NAME` or `front-proxy-ca`.")),
  suspendWebhooks: v.exactOptional(flag("For a repair: `--suspend-webhooks`.")),
  restartWorkloads: v.exactOptional(flag("For a rotation: `--restart-workloads`.")),
  acceptOutage: v.exactOptional(flag("For a rotation: `--accept-outage`.")),
  restart: v.exactOptional(names("For a repair or a rotation: the values of `--restart`.")),
  ignore: v.exactOptional(names("For a rotation: the values of `--ignore`.")),
});

export const offeredOperationSchema = v.object({
  operation: operationNameSchema,
  names: texts("The names to choose from, most urgent first; empty if none is needed."),
  options: v.array(v.picklist(operationOptionNames)),
  role: roleSchema,
});

export const dependantsSchema = describe(
  v.array(
    v.object({
      name: text("The name for `restart` or `ignore`."),
      text: text("How it depends on the old key."),
    }),
  ),
  "What still depends on the old keys of a rotation.",
);
