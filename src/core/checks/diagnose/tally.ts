// Aggregates log lines into symptoms one at a time, so that memory use depends on the distinct errors and not on the log's size.
import type { LogEvidence, LogLine, Symptom } from "../../model/checks/diagnosis.ts";
import { findDownload } from "./manifest-download.ts";
import { type LineSymptom, isNameCut } from "./symptoms.ts";
import { createWriterHistory } from "./writer-history.ts";

/** The maximum number of symptoms. In a hostile log, every error can be different. */
const maxSymptoms = 500;

/** A following line that may be the wrapped remainder of the current one. */
export interface Continuation {
  /** The raw text of the next line. */
  readonly text: string;
  /** Parses both lines as one. */
  joined(): LogLine | null;
}

/** An accumulator that groups log lines by the problem that they report. */
export interface Tally {
  /** Adds a line. Returns true if it was recognized only together with its continuation, which is then consumed. */
  add(line: LogLine, continuation?: Continuation | null): boolean;
  symptoms(): readonly Symptom[];
  /** Returns the last error of each program. */
  lastErrors(): ReadonlyMap<string, LogEvidence>;
  /** The number of lines added so far. */
  readonly lines: number;
  /** The time (ms) and source of the newest line that includes a year, or null if none does. */
  readonly newest: { readonly at: number; readonly source: string } | null;
}

export function createTally(recogniseLine: (line: LogLine) => LineSymptom | null): Tally {
  const found = new Map<string, Symptom>();
  const history = createWriterHistory();
  let lines = 0;
  let newest: Tally["newest"] = null;
  let previous: LogLine | null = null;
  let download: Symptom["params"]["download"];
  const fold = (line: LogLine, alone: LineSymptom): void => {
    const recognised = download ? { ...alone, params: { ...alone.params, download } } : alone;
    const key = keyOf(recognised, line);
    const before = found.get(key);
    if (before === undefined && found.size >= maxSymptoms) return;
    found.set(key, merged(before, recognised, line));
  };
  return {
    add(line, continuation = null) {
      lines += 1;
      history.add(line);
      download = findDownload(line, previous);
      previous = line;
      if (line.at !== null && line.isYearGuessed !== true && (newest === null || line.at > newest.at))
        newest = { at: line.at, source: line.source };
      const singleLineSymptom = recogniseLine(line);
      const joined = isComplete(singleLineSymptom) || continuation === null ? null : joinedWith(continuation);
      const together = joined === null ? null : recogniseLine(joined);
      if (joined !== null && together !== null && together.code !== singleLineSymptom?.code) {
        fold(joined, together);
        lines += 1;
        return true;
      }
      if (singleLineSymptom === null) return false;
      const isCut = continuation !== null && isNameCut(singleLineSymptom, line, continuation.text);
      fold(
        line,
        isCut ? { ...singleLineSymptom, params: { ...singleLineSymptom.params, isCut } } : singleLineSymptom,
      );
      return false;
    },
    symptoms: () => [...found.values()].map((symptom) => history.annotate(symptom)),
    lastErrors: () => history.lastErrors(),
    get lines() {
      return lines;
    },
    get newest() {
      return newest;
    },
  };
}

/** Checks whether a match is complete. A rejection without a reason may be the first half of a wrapped line. */
function isComplete(recognised: LineSymptom | null): boolean {
  return recognised !== null && recognised.code !== "refused";
}

/** Joins a line with its continuation, unless that starts with an error prefix and is therefore a separate message. */
function joinedWith(next: Continuation): LogLine | null {
  return /^(?:x509|tls|ssl|remote error)\b/i.test(next.text) ? null : next.joined();
}

/** Returns the key that groups equal symptoms. It omits the writer's current time, which changes from line to line. */
function keyOf({ code, params, component }: LineSymptom, line: LogLine): string {
  return JSON.stringify([code, line.host, component ?? line.component, { ...params, currentAt: undefined }]);
}

function merged(
  before: Symptom | undefined,
  { code, params, component }: LineSymptom,
  line: LogLine,
): Symptom {
  const times = [before?.lastAt ?? null, line.at, params.currentAt ?? null].filter((at) => at !== null);
  // Logs are read newest first, so a later call can bring an older line.
  if (before?.lastAt != null && line.at !== null && line.source !== before.source && line.at < before.lastAt)
    return { ...before, count: before.count + 1 };
  return {
    code,
    component: component ?? line.component,
    ...(line.host === undefined ? {} : { host: line.host }),
    params,
    count: (before?.count ?? 0) + 1,
    lastAt: times.length === 0 ? null : Math.max(...times),
    source: line.source,
    line: line.number,
    text: line.text,
  };
}
