// The tool's version, which is part of every plan's digest.
import manifest from "../../package.json" with { type: "json" };

export const toolVersion: string = manifest.version;
