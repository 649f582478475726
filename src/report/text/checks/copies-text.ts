// Renders the result of `copies` as text and as JSON.
import type { CopiesResult } from "../../../core/model/pki/copies.ts";
import { safeData } from "../../escape.ts";
import type { Language } from "../../language.ts";
import { messagesFor } from "../../messages.ts";
import { reasonText } from "../../reason-text.ts";
import { formatTimestamp } from "../../time.ts";
import { formatTable } from "../table.ts";

/**
 * Renders the table of certificate copies, followed by the nodes and API resources that could not be searched.
 * Ends with a newline.
 */
export function renderCopies(result: CopiesResult, lang: Language): string {
  const { copies: text, check } = messagesFor(lang);
  const { holdings, unread, apiSkipped } = safeData(result);
  const kept = holdings.filter(({ isKept }) => isKept).length;
  const own = holdings.filter(({ isKept }) => !isKept);
  const rows = own.map(({ place, where, holds, of, notAfter }) => [
    place,
    where,
    `${text.holds[holds]} (${of})`,
    notAfter === null ? "-" : check.date(notAfter),
  ]);
  const table = rows.length === 0 ? `${text.none}\n` : formatTable([text.columns, ...rows]);
  const lines = unread.map(
    ({ place, what, reason }) => `${text.unread(place, what, reasonText(reason, lang))}\n`,
  );
  if (apiSkipped !== undefined) {
    const { reason } = apiSkipped;
    lines.push(`${text.apiSkipped(reason === null ? null : reasonText(reason, lang))}\n`);
  }
  return `${table}${kept === 0 ? "" : `${text.kept(kept)}\n`}${lines.join("")}`;
}

export function copiesToJson({ at, holdings, unread, apiSkipped }: CopiesResult) {
  return {
    kind: "Copies",
    apiVersion: "perennial/v1",
    at: formatTimestamp(at),
    holdings: holdings.map((each) => ({
      ...each,
      notAfter: each.notAfter === null ? null : formatTimestamp(each.notAfter),
    })),
    unread,
    isApiSearched: apiSkipped === undefined,
    ...(apiSkipped?.reason && { apiFailure: apiSkipped.reason }),
  };
}
