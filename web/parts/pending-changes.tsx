// The changes of a cluster that a user has approved, and that need another approval.
import type { JSX } from "preact";
import type { ApprovalsView, ClusterRow, PendingChange, Session } from "../../src/daemon/views/documents.ts";
import { linkTo, type Page, usePage } from "../page.ts";
import { ProblemMessage } from "./problem-message.tsx";
import { useAction } from "./use-action.ts";

/** An approval with an API token counts as that of its creator. */
export function isOwnApproval({ by }: ApprovalsView["given"][number], { user }: Session): boolean {
  return by === user || by.startsWith(`${user} (token `);
}

/** Checks whether the user has approved a request that still lacks approvals. */
export function awaitsOthers(approvals: ApprovalsView | undefined, session: Session): boolean {
  return (
    approvals !== undefined &&
    approvals.count < approvals.required &&
    approvals.given.some((one) => isOwnApproval(one, session))
  );
}

export function linkToChange(page: Page, cluster: string, { kind, id }: PendingChange): string {
  return linkTo(page, id === null ? { id: cluster } : { view: kind === "plan" ? "plans" : "runs", id });
}

export function ApprovalCount({
  approvals: { count, required, given },
}: {
  readonly approvals: ApprovalsView;
}): JSX.Element {
  const { words } = usePage();
  return (
    <b class="due">
      {words.approvalCount(
        count,
        required,
        given.map(({ by }) => by),
      )}
    </b>
  );
}

export function PendingChanges({ row: { id, pending = [] } }: { readonly row: ClusterRow }): JSX.Element {
  const page = usePage();
  return (
    <>
      {pending.map((change) => (
        <p key={`${change.kind} ${change.id}`} class="pending">
          <a href={linkToChange(page, id, change)}>{change.title}</a>
          {page.words.colon}
          <ApprovalCount approvals={change.approvals} />
        </p>
      ))}
    </>
  );
}

/** Renders a button that rejects the pending request to resume or roll back a run. */
export function RejectFollowUp({ cluster }: { readonly cluster: string }): JSX.Element | null {
  const { words, session, api } = usePage();
  const { isBusy, problem, run } = useAction();
  if (session.role === "viewer") return null;
  const reject = async (): Promise<void> => {
    await api.send("POST", `clusters/${encodeURIComponent(cluster)}/reject`);
  };
  return (
    <>
      <button type="button" class="button" aria-disabled={isBusy} onClick={() => run(reject)}>
        {words.rejectRequest}
      </button>
      <ProblemMessage problem={problem} />
    </>
  );
}
