// Combines the results for several clusters: as text with a heading for each, or as one JSON object.
import type { AppError } from "../../../core/model/errors.ts";
import { encodeError } from "../../../core/model/run/encode-records.ts";
import { cliMessages } from "../../cli-messages.ts";
import { safeText } from "../../escape.ts";
import type { Language } from "../../language.ts";
import { formatTimestamp } from "../../time.ts";
import { localizeActions } from "../action-text.ts";
import { painter } from "../color.ts";
import { renderError, formatError } from "../error-text.ts";

export interface ClusterPart {
  /** The path of the cluster file. */
  readonly path: string;
  readonly exitCode: number;
  readonly shown: { readonly text: string } | { readonly data: unknown } | { readonly error: AppError };
}

export interface ClustersTextOptions {
  readonly isFolder: boolean;
  readonly lang: Language;
  readonly hasColor: boolean;
}

/** Joins the text results of clusters. Headings are added only if a directory of cluster files was given. */
export function renderClusters(
  parts: readonly ClusterPart[],
  { isFolder, lang, hasColor }: ClustersTextOptions,
): string {
  const paint = painter(hasColor);
  const { heading } = cliMessages(lang).clusters;
  return parts
    .map(({ path, shown }) => {
      const body = "error" in shown ? formatError(shown.error, lang) : "text" in shown ? shown.text : "";
      return isFolder ? `${paint("bold", heading(safeText(path)))}\n${body}` : body;
    })
    .join("\n");
}

export interface ClustersJsonOptions {
  readonly isFolder: boolean;
  readonly kind: string;
  readonly version: string;
  /** The time of the check, in ms since the epoch. */
  readonly at: number;
  readonly exitCode: number;
}

/**
 * Returns the JSON output for the results of clusters. For one cluster file, the output is that cluster's result.
 * For a directory, it is an object with `clusters[]`, in which each entry has a `file` field.
 * The format is documented in docs/reference/json.md.
 */
export function clustersToJson(parts: readonly ClusterPart[], options: ClustersJsonOptions): unknown {
  const { isFolder, kind, version, at, exitCode } = options;
  const [first] = parts;
  if (!isFolder) return first && "data" in first.shown ? first.shown.data : null;
  return {
    kind,
    perennial: { version, at: formatTimestamp(at), exitCode },
    clusters: parts.map(({ path, exitCode: own, shown }) => ({
      file: path,
      ...("error" in shown
        ? { error: errorToJson(shown.error), exitCode: own }
        : "data" in shown && typeof shown.data === "object"
          ? shown.data
          : {}),
    })),
  };
}

function errorToJson(error: AppError): unknown {
  const { error: message, hint, actions } = renderError(error, "en");
  return { ...encodeError(error), message, next: hint, actions: localizeActions(actions, "en") };
}
