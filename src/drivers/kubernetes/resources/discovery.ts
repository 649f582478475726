// Parses the discovery documents, which list the groups and resources that an API server serves.
import type { IAPIGroup } from "@kubernetes-models/apimachinery/apis/meta/v1/APIGroup";
import type { IAPIGroupList } from "@kubernetes-models/apimachinery/apis/meta/v1/APIGroupList";
import type { IAPIResourceList } from "@kubernetes-models/apimachinery/apis/meta/v1/APIResourceList";
import * as s from "./schema.ts";

const version = s.object({ version: s.text });
const group = s.object({ name: s.text, versions: s.list(version), preferredVersion: version });

export const parseApiGroup = s.parser<IAPIGroup>()(group);
export const parseApiGroups = s.parser<IAPIGroupList>()(s.object({ groups: s.list(group) }));

export const parseApiResources = s.parser<IAPIResourceList>()(
  s.object({
    resources: s.list(s.object({ name: s.text, kind: s.text, namespaced: s.flag, verbs: s.texts })),
  }),
);
