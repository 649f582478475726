// The list of plans. Those that await approval come first, ordered by the day on which they must start.
import type { JSX } from "preact";
import type { Overview, PlanRow, PlanState } from "../../src/daemon/views/documents.ts";
import { linkTo, useDocument, usePage } from "../page.ts";
import { DocumentPlaceholder } from "../parts/document-placeholder.tsx";
import { Icon, type Shape, type Tone } from "../parts/icon.tsx";
import { ApprovalCount } from "../parts/pending-changes.tsx";
import { Title } from "../parts/title.tsx";

const shapes: Record<PlanState, readonly [Shape, Tone]> = {
  waiting: ["due", "due"],
  approved: ["todo", ""],
  rejected: ["todo", "quiet"],
  running: ["live", "live"],
  done: ["ok", "quiet"],
  failed: ["down", "down"],
  stale: ["todo", "quiet"],
};

export function Plans(): JSX.Element {
  const { words } = usePage();
  const { value: plans, problem } = useDocument<readonly PlanRow[]>("plans");
  if (plans === null) return <DocumentPlaceholder title={words.plans} problem={problem} />;
  // The daemon has already sorted them by urgency.
  const waiting = plans.filter(({ state }) => state === "waiting");
  const sections = [
    [words.inProgress, plans.filter(({ state }) => state === "running")],
    [words.upcoming, plans.filter(({ state }) => state === "approved")],
    [words.rejectedPlans, plans.filter(({ state }) => state === "rejected")],
  ] as const;
  return (
    <>
      <div class="head">
        <div>
          <Title text={words.plansWait(waiting.length)} />
          <p class="quiet-text">{plans.length === 0 ? words.noPlans : words.plansLead}</p>
        </div>
      </div>
      {waiting.length === 0 ? null : <Table plans={waiting} isWaiting />}
      {sections.map(([title, own]) =>
        own.length === 0 ? null : (
          <section key={title} class="part">
            <h2>{title}</h2>
            <Table plans={own} isWaiting={false} />
          </section>
        ),
      )}
    </>
  );
}

function Table({
  plans,
  isWaiting,
}: {
  readonly plans: readonly PlanRow[];
  readonly isWaiting: boolean;
}): JSX.Element {
  const { words } = usePage();
  return (
    <table class="list">
      <thead>
        <tr>
          <th>{words.cluster}</th>
          <th>{words.plan}</th>
          <th>API</th>
          <th>{isWaiting ? words.latestStart : words.state}</th>
          <th>
            <span class="unseen">{words.review}</span>
          </th>
        </tr>
      </thead>
      <tbody>
        {plans.map((plan) => (
          <Line key={plan.id} plan={plan} />
        ))}
      </tbody>
    </table>
  );
}

function Line({ plan }: { readonly plan: PlanRow }): JSX.Element {
  const page = usePage();
  const { words, dates } = page;
  const { id, cluster, state, title, api, latestStart, approvals } = plan;
  const { value: overview } = useDocument<Overview>("overview");
  const isDown = overview?.clusters.some((row) => row.id === cluster && row.status === "down") === true;
  const isLate = isDown || (latestStart !== null && latestStart < Date.now());
  const [shape, tone] = shapes[state];
  const isOverdue = isLate && state === "waiting";
  return (
    <tr>
      <td class="together">
        <Icon shape={isOverdue ? "down" : shape} tone={isOverdue ? "down" : tone} />{" "}
        <a data-step href={linkTo(page, { view: "plans", id })}>
          <b>{cluster}</b>
        </a>
      </td>
      <td>
        {title}
        {approvals?.count && approvals.count < approvals.required ? (
          <p>
            <ApprovalCount approvals={approvals} />
          </p>
        ) : null}
      </td>
      <td class="quiet-text">{api}</td>
      {state === "waiting" ? (
        <td
          class={isLate ? "together down" : "together"}
          data-label={latestStart === null && !isLate ? undefined : words.latestStart}
        >
          {isLate ? words.overdue : latestStart === null ? "" : dates.day(latestStart)}
        </td>
      ) : (
        <td class="together">{words.planStates[state]}</td>
      )}
      <td class="last">
        <a class={isOverdue ? "button strong" : "button"} href={linkTo(page, { view: "plans", id })}>
          {words.review}
          <span class="unseen"> {cluster}</span>
        </a>
      </td>
    </tr>
  );
}
