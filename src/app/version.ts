// The tool's version, and the commit that it was built from.
import manifest from "../../package.json" with { type: "json" };

/** Defined by scripts/bundle.mjs. */
declare const SOURCE_COMMIT: string | null | undefined;

export const toolVersion: string = manifest.version;

/** Ends in `-dirty` if the checkout was modified. Null if the commit is unknown. */
export const toolCommit: string | null = typeof SOURCE_COMMIT === "string" ? SOURCE_COMMIT : null;
