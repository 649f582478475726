// The options that add a case to the smaller selections of `npm run test:e2e`; see scripts/e2e/matrix.mjs.

/** The one case of a capability that runs without `--all`. */
export const byDefault = { tags: ["default"] };

/** A case that also runs on the scenario's other Kubernetes versions and container runtimes. */
export const onAllPlatforms = { tags: ["platforms"] };

export const byDefaultAndOnAllPlatforms = { tags: ["default", "platforms"] };
