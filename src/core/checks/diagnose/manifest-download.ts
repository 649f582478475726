// Diagnoses `kubectl apply -f URL`, which prints the same error for the URL's server as for the API server.
import type { LogLine, Symptom, SymptomParams } from "../../model/checks/diagnosis.ts";
import type { DiagnosisDraft } from "./draft.ts";
import { evaluateService } from "./evaluate-services.ts";
import { explain } from "./explain.ts";

const manifestUrl = /\s(?:-f|--filename)[ =]*["']?https:\/\/([\w.-]+)(?::(\d{1,5}))?\//;

/** Returns the server of a manifest URL if `line` is kubectl's connection error and `previous` is the pasted command. */
export function findDownload(line: LogLine, previous: LogLine | null): SymptomParams["download"] {
  if (previous?.source !== line.source || !line.message.startsWith("Unable to connect to the server"))
    return undefined;
  const [, host, port = "443"] = manifestUrl.exec(previous.message) ?? [];
  return host === undefined ? undefined : { host, port: Number(port) };
}

/** Adds the URL's server to the drafts about the API server, unless the line or the files identify the API server. */
export function withDownload(drafts: readonly DiagnosisDraft[], symptom: Symptom): readonly DiagnosisDraft[] {
  const { code, params } = symptom;
  const { download, target, wanted, authority } = params;
  if (download === undefined || drafts.some(({ certainty }) => certainty === "confirmed")) return drafts;
  const named = target ?? wanted;
  // Go names a candidate CA only if the client trusts one with the issuer's name, as an outdated kubeconfig does.
  if (authority !== undefined || (named !== undefined && named !== download.host)) return drafts;
  const service = { kind: "download", address: `${download.host}:${download.port}`, name: null } as const;
  const ofUrl = { ...symptom, params: { ...params, service } };
  const added = (evaluateService(ofUrl) ?? []).map((draft) =>
    explain({ ...draft, attribution: { owner: "service" } }, ofUrl, null),
  );
  if (added.length === 0) return drafts;
  if (named !== undefined) return added;
  // Other errors, such as an expired certificate, are more common on an API server.
  return code === "unknown-authority"
    ? [...added, ...drafts.map(toPossible)]
    : [...drafts, ...added.map(toPossible)];
}

function toPossible(draft: DiagnosisDraft): DiagnosisDraft {
  return draft.certainty === "likely" ? { ...draft, certainty: "possible" } : draft;
}
