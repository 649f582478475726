// Measures the search for certificate copies in the API. Requires kube-apiserver, etcd and kubectl.
import { addFetchedProgramsToPath, locateProgram } from "../../scripts/programs.mjs";
import { runWorker } from "../support/commands.ts";
import type { SearchResult } from "../workers/search.ts";

export function measureSearch(): SearchResult | null {
  addFetchedProgramsToPath();
  const isMissing = (["kubernetes", "etcd", "kubectl"] as const).some((name) => locateProgram(name) === null);
  return isMissing ? null : (runWorker("search", []) as SearchResult);
}
