// Parses the API server's responses to token reviews and access reviews.
import type { ITokenReview } from "kubernetes-models/authentication.k8s.io/v1/TokenReview";
import type { ISelfSubjectAccessReview } from "kubernetes-models/authorization.k8s.io/v1/SelfSubjectAccessReview";
import * as s from "./schema.ts";

export const parseTokenReview = s.parser<ITokenReview>()(
  s.object({ status: s.object({ authenticated: s.flag, error: s.textOrNull }) }),
);

export const parseAccessReview = s.parser<ISelfSubjectAccessReview>()(
  s.object({ status: s.object({ allowed: s.flag }) }),
);
