// Builds the notices about CAs that are due but not renewed, and about renewed CAs that other nodes also hold.
import type { AuthorityFacts, Facts } from "../../checks/facts.ts";
import { countMembersIfExpired } from "../../checks/nodes/several-members.ts";
import { expiresWithin, isExpired } from "../../model/pki/validity.ts";
import type { Notice } from "../../model/plan/notice.ts";
import type { RenewRequest } from "../../model/plan/plan.ts";
import { isDefaultSelection } from "../common/named.ts";

interface AuthorityNoticeInput {
  readonly request: RenewRequest;
  readonly isSingleNode: boolean;
}

export function authorityNotices(
  facts: Facts,
  { request, isSingleNode: isAlone }: AuthorityNoticeInput,
): readonly Notice[] {
  const all = [...facts.authorities.values()];
  const renewed = all.filter(({ plannedIssue }) => plannedIssue?.isRenewed === true);
  const due = all.filter(
    ({ signing, plannedIssue }) =>
      signing !== null &&
      plannedIssue === undefined &&
      expiresWithin(signing, facts.at, request.withinSeconds * 1000),
  );
  const members = countMembersIfExpired(facts);
  return [
    // Other nodes have their own copy of a CA file. An API object exists only once.
    ...(isAlone && renewed.some(({ slot }) => slot.certificate.kind !== "object")
      ? [{ code: "authority-elsewhere", ...endOf(renewed) } as const]
      : []),
    // An operator who named certificates is not notified about CAs.
    ...(due.length > 0 && isDefaultSelection(request)
      ? [
          {
            code: "authority-due",
            ...endOf(due),
            hasEnded: due.some(({ signing }) => signing !== null && isExpired(signing, facts.at)),
            ...(members === null ? {} : { members }),
          } as const,
        ]
      : []),
  ];
}

function endOf(authorities: readonly AuthorityFacts[]): {
  readonly authorities: readonly string[];
  readonly notAfter: number;
} {
  return {
    authorities: [...new Set(authorities.map(({ slot }) => slot.name))],
    notAfter: Math.min(...authorities.flatMap(({ signing }) => signing?.notAfter ?? [])),
  };
}
