// Chinese: the messages for all findings.
import { findingsBackends } from "./findings-backends.ts";
import type { FindingMessages } from "../types.ts";
import { apiCopyFindingsZh } from "../api-copies.ts";
import { oldCaFindingsZh } from "../old-ca.ts";
import { findingsClusters } from "./findings-clusters.ts";
import { findingsCopies } from "./findings-copies.ts";
import { findingsCover } from "./findings-cover.ts";
import { findingsIdentity } from "./findings-identity.ts";
import { findingsKubeconfigs } from "./findings-kubeconfigs.ts";
import { findingsLive } from "./findings-live.ts";
import { findingsRuns } from "./findings-runs.ts";
import { findingsStored } from "./findings-stored.ts";
import { findingsTime } from "./findings-time.ts";
import { platformFindings } from "./platform.ts";

export const findings: FindingMessages = {
  ...findingsTime,
  ...findingsIdentity,
  ...findingsKubeconfigs,
  ...findingsCopies,
  ...findingsCover,
  ...findingsStored,
  ...findingsLive,
  ...oldCaFindingsZh,
  ...apiCopyFindingsZh,
  ...findingsBackends,
  ...findingsClusters,
  ...findingsRuns,
  ...platformFindings,
};
