// The main action button of a cluster.
import type { JSX } from "preact";
import type { ClusterRow, PendingChange } from "../../src/daemon/views/documents.ts";
import { addressWith, linkTo, usePage } from "../page.ts";
import { isUrgent, toDisplayStatus } from "../status.ts";
import { awaitsOthers, linkToChange, RejectFollowUp } from "./pending-changes.tsx";
import { PlanButton } from "./plan-button.tsx";
import { ProblemMessage } from "./problem-message.tsx";
import { useAction } from "./use-action.ts";

interface RowProps {
  readonly row: ClusterRow;
}

function RowLink({
  row,
  href,
  text,
}: RowProps & { readonly href: string; readonly text: string }): JSX.Element {
  return (
    <a id={`do-${row.id}`} class={isUrgent(toDisplayStatus(row)) ? "button strong" : "button"} href={href}>
      {text}
      <span class="unseen"> {row.id}</span>
    </a>
  );
}

/** Renders the one button of a row in the overview. */
export function RowAction({ row }: RowProps): JSX.Element | null {
  const page = usePage();
  const { words } = page;
  const { id, action, operation, status, pending: [change] = [] } = row;
  if (operation !== undefined) return <OperationButton row={row} />;
  if (action === null)
    return change ? <RowLink row={row} href={linkToChange(page, id, change)} text={words.review} /> : null;
  if (action.kind !== "look") return <RenewalAction row={row} />;
  // Another scan helps only if none has found a cause.
  if (status === "stale" || status === "unknown") return <ScanButton row={row} />;
  return <RowLink row={row} href={linkTo(page, { id })} text={words.viewCause} />;
}

export function OperationButton({ row: { id, operation, isCritical } }: RowProps): JSX.Element | null {
  const { words } = usePage();
  if (operation === undefined) return null;
  const { request, plan } = operation;
  return (
    <PlanButton
      id={`operate-${id}`}
      isStrong={isCritical === true}
      cluster={id}
      plan={plan}
      route="operations"
      body={request}
    >
      {request.operation === "repair" ? words.reviewAndRepair : words.reviewCsrs}
    </PlanButton>
  );
}

/** Renders the button that opens the cluster's renewal plan or its run. */
export function RenewalAction({ row }: RowProps): JSX.Element | null {
  const page = usePage();
  const { words, address } = page;
  const { action, id } = row;
  if (action === null || action.kind === "look") return null;
  const isDown = row.status === "down";
  if (action.kind === "plan")
    return (
      <PlanButton id={`do-${id}`} isStrong={isDown} cluster={id} plan={action.plan} route="plan">
        {isDown ? words.reviewAndRenew : words.reviewPlan}
      </PlanButton>
    );
  if (action.run === null && address.id === id) return <Resume cluster={id} pending={row.pending?.[0]} />;
  const href = linkTo(page, action.run === null ? { id } : { view: "runs", id: action.run });
  return <RowLink row={row} href={href} text={action.kind === "watch" ? words.watch : words.resumeOrUndo} />;
}

/** Renders a button that approves resuming an interrupted run, and opens the new run if that starts it. */
export function Resume({
  cluster,
  pending,
}: {
  readonly cluster: string;
  readonly pending: PendingChange | undefined;
}): JSX.Element | null {
  const page = usePage();
  const { words, session, api, go } = page;
  const { isBusy, problem, run } = useAction();
  if (session.role === "viewer") return null;
  const approvals = pending?.kind === "resume" ? pending.approvals : undefined;
  const resume = async (): Promise<void> => {
    const { id } = (await api.send("POST", `clusters/${encodeURIComponent(cluster)}/resume`)) as {
      id: string | null;
    };
    if (id !== null) go(addressWith(page, { view: "runs", id }));
  };
  return (
    <>
      {awaitsOthers(approvals, session) ? (
        <p role="status">{words.awaitsOthers}</p>
      ) : (
        <button class="button strong" type="button" aria-disabled={isBusy} onClick={() => run(resume)}>
          {approvals === undefined ? words.resume : words.approveResume}
        </button>
      )}
      {approvals === undefined ? null : <RejectFollowUp cluster={cluster} />}
      <ProblemMessage problem={problem} />
    </>
  );
}

/** Renders a button that scans the cluster immediately, for use after the operator has changed something. */
export function ScanButton({ row: { id } }: { readonly row: ClusterRow }): JSX.Element | null {
  const { words, session, api } = usePage();
  const { isBusy, problem, run } = useAction();
  if (session.role === "viewer") return null;
  const look = async (): Promise<void> => {
    await api.send("POST", `clusters/${encodeURIComponent(id)}/scan`);
  };
  return (
    <>
      <button id={`look-${id}`} class="button" type="button" aria-disabled={isBusy} onClick={() => run(look)}>
        {isBusy ? words.looking : words.look}
        <span class="unseen"> {id}</span>
      </button>
      <ProblemMessage problem={problem} />
    </>
  );
}
