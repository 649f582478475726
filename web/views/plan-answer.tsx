// The form that approves or rejects a plan, and shows the outcome.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { ApprovalRequest, PlanView } from "../../src/daemon/views/documents.ts";
import { linkTo, type Page, usePage } from "../page.ts";
import { Command } from "../parts/command.tsx";
import { Icon } from "../parts/icon.tsx";
import { ApprovalCount, isOwnApproval } from "../parts/pending-changes.tsx";
import { ProblemMessage } from "../parts/problem-message.tsx";
import { type Action, useAction } from "../parts/use-action.ts";

export function PlanAnswerForm({ plan }: { readonly plan: PlanView }): JSX.Element {
  const { words, api, session } = usePage();
  const action = useAction();
  const path = `plans/${encodeURIComponent(plan.id)}`;
  const approve = (approval: ApprovalRequest): void =>
    action.run(async () => {
      await api.send("POST", `${path}/approve`, approval);
    });
  const reject = (reason: string): void =>
    action.run(async () => {
      await api.send("POST", `${path}/reject`, { reason });
    });
  const reopen = (): void =>
    action.run(async () => {
      await api.send("POST", `${path}/reopen`);
    });
  const isViewer = session.role === "viewer";
  const canStartEarlier = plan.state === "approved" && plan.isAutomatic && !isViewer;
  const form = <Form plan={plan} action={action} onApprove={approve} onReject={reject} />;
  return (
    <aside class="answer-box" aria-label={words.approval}>
      {plan.state === "waiting" ? (
        <>
          <h2>{words.approval}</h2>
          {plan.approvals?.count ? (
            <p>
              <ApprovalCount approvals={plan.approvals} />
            </p>
          ) : null}
          {isViewer ? <p>{words.viewerCannotApprove}</p> : form}
          <small>
            {words.exactly}
            <br />
            <code>
              {plan.digest.slice(0, "sha256:".length + 8)}…{plan.digest.slice(-4)}
            </code>
          </small>
          {plan.approvals === undefined ? (
            <>
              <small>{words.inTerminal}</small>
              <Command text={plan.command} />
            </>
          ) : null}
        </>
      ) : (
        <Decision
          plan={plan}
          isBusy={action.isBusy}
          onWithdraw={plan.state === "rejected" ? reopen : () => reject("")}
        />
      )}
      {canStartEarlier ? (
        <>
          <p>{words.startEarlier}</p>
          {form}
        </>
      ) : null}
      <Approvals plan={plan} />
      <ProblemMessage problem={action.problem} />
    </aside>
  );
}

function Approvals({ plan: { approvals, starts } }: { readonly plan: PlanView }): JSX.Element | null {
  const { words, dates } = usePage();
  if (approvals === undefined) return null;
  return (
    <div role="status">
      <small>{words.needsApprovals(approvals.required)}</small>
      {approvals.given.map(({ by, at, start }) => (
        <small key={`${by} ${at}`}>
          <Icon shape="ok" /> <b>{words.approvedBy(by, dates.moment(at))}</b> ·{" "}
          {starts.find(({ id }) => id === start)?.label ?? dates.moment(Number(start))}
        </small>
      ))}
    </div>
  );
}

interface FormProps {
  readonly plan: PlanView;
  readonly action: Action;
  readonly onApprove: (approval: ApprovalRequest) => void;
  readonly onReject: (reason: string) => void;
}

function Form({
  plan: { starts, mustAllow, approvals, needsAdmin },
  action,
  onApprove,
  onReject,
}: FormProps): JSX.Element {
  const { words, session } = usePage();
  const { required = 1, given = [] } = approvals ?? {};
  const [start, setStart] = useState(given[0]?.start ?? starts[0]?.id ?? "now");
  const agreeing = given.filter((one) => one.start === start);
  const others = agreeing.filter((one) => !isOwnApproval(one, session));
  const isLast = others.length + 1 >= required;
  const [isAllowed, setAllowed] = useState(false);
  const [note, setNote] = useState("");
  const submit = (event: Event): void => {
    event.preventDefault();
    onApprove({ start, ticket: note.trim(), allowed: isAllowed });
  };
  return (
    <form onSubmit={submit}>
      <fieldset>
        <legend class="unseen">{words.start}</legend>
        {starts.length === 1 ? (
          <p>{starts[0]?.label}</p>
        ) : (
          starts.map(({ id, label }) => (
            <label key={id}>
              <input type="radio" name="start" checked={id === start} onChange={() => setStart(id)} />
              {label}
            </label>
          ))
        )}
      </fieldset>
      {mustAllow === null ? null : (
        <label>
          <input
            type="checkbox"
            required
            checked={isAllowed}
            onChange={({ currentTarget }) => setAllowed(currentTarget.checked)}
          />
          {mustAllow}
        </label>
      )}
      <label class="field">
        {words.note}
        <input
          name="note"
          autocomplete="off"
          maxLength={256}
          value={note}
          onInput={({ currentTarget }) => setNote(currentTarget.value)}
        />
      </label>
      {needsAdmin === true && session.role !== "admin" ? (
        <p>{words.onlyAdminsApprove}</p>
      ) : !isLast && others.length < agreeing.length ? (
        <p role="status">{words.awaitsOthers}</p>
      ) : (
        <button class="button strong" aria-disabled={action.isBusy}>
          {start === "now" && isLast ? words.approveAndStart : words.approve}
        </button>
      )}
      <button
        type="button"
        class="button"
        aria-disabled={action.isBusy}
        onClick={() => onReject(note.trim())}
      >
        {words.reject}
      </button>
    </form>
  );
}

interface DecisionProps {
  readonly plan: PlanView;
  readonly isBusy: boolean;
  /** Withdraws a user's approval or rejection. */
  readonly onWithdraw: () => void;
}

function describeDecision(
  { words, dates }: Page,
  { state, answeredBy, answeredAt, isAutomatic, approvals }: PlanView,
): string {
  if (answeredBy === null || answeredAt === null || state === "stale") return words.planStates[state];
  if (state === "rejected") return words.rejectedBy(answeredBy, dates.moment(answeredAt));
  const names = approvals?.given.map(({ by }) => by).join(words.and) || answeredBy;
  return isAutomatic ? words.approvedAutomatically : words.approvedBy(names, dates.moment(answeredAt));
}

function Decision({ plan, isBusy, onWithdraw }: DecisionProps): JSX.Element {
  const page = usePage();
  const { words, dates, session } = page;
  const { state, rejection, run } = plan;
  const canWithdraw = state === "rejected" || (state === "approved" && !plan.isAutomatic);
  return (
    <div role="status">
      <p>
        <Icon shape={["approved", "running", "done"].includes(state) ? "ok" : "todo"} />{" "}
        <b>{describeDecision(page, plan)}</b>
      </p>
      {rejection?.reason ? (
        <p>
          <q>{rejection.reason}</q>
        </p>
      ) : null}
      <p>{words.whatNow[state]}</p>
      {rejection === null ? null : <p>{words.rejectedUntil(dates.moment(rejection.until))}</p>}
      {run === null ? null : (
        <a
          class={state === "running" ? "button strong" : "button"}
          href={linkTo(page, { view: "runs", id: run })}
        >
          {state === "running" ? words.watch : words.toRun}
        </a>
      )}
      {canWithdraw && session.role !== "viewer" ? (
        <button type="button" class="button" aria-disabled={isBusy} onClick={onWithdraw}>
          {state === "rejected" ? words.reopen : words.withdrawApproval}
        </button>
      ) : null}
      {state === "stale" ? (
        <a class="button" href={linkTo(page, { id: plan.cluster })}>
          {words.toCluster}
        </a>
      ) : null}
    </div>
  );
}
