// The main action button of a cluster.
import type { JSX } from "preact";
import type { ClusterRow } from "../../src/daemon/views/documents.ts";
import { addressWith, linkTo, usePage } from "../page.ts";
import { ProblemMessage } from "./problem-message.tsx";
import { useAction } from "./use-action.ts";

export function RowAction({ row }: { readonly row: ClusterRow }): JSX.Element | null {
  const page = usePage();
  const { words, session, api, go, address } = page;
  const { isBusy, problem, run } = useAction();
  const { action, id } = row;
  if (action === null) return null;
  const isDown = row.status === "down";
  // The ID stays the same when a plan is created, so that the button keeps the focus.
  const common = { id: `do-${id}`, class: isDown ? "button strong" : "button" };
  const of = <span class="unseen"> {row.id}</span>;
  if (action.kind === "watch")
    return (
      <a {...common} href={linkTo(page, { view: "runs", id: action.run })}>
        {words.watch}
        {of}
      </a>
    );
  if (action.kind === "plan" && action.plan !== null)
    return (
      <a {...common} href={linkTo(page, { view: "plans", id: action.plan })}>
        {isDown ? words.reviewAndRenew : words.reviewPlan}
        {of}
      </a>
    );
  if (action.kind === "resume") {
    if (action.run === null && address.id === id) return <Resume cluster={id} />;
    return (
      <a {...common} href={linkTo(page, action.run === null ? { id } : { view: "runs", id: action.run })}>
        {words.resumeOrUndo}
        {of}
      </a>
    );
  }
  if (action.kind === "look") return <ScanButton row={row} />;
  if (session.role === "viewer") return null;
  const makePlan = async (): Promise<void> => {
    const { id: plan } = await api.plan(`clusters/${encodeURIComponent(id)}/plan`);
    go(addressWith(page, { view: "plans", id: plan }));
  };
  return (
    <>
      <button {...common} type="button" aria-disabled={isBusy} onClick={() => run(makePlan)}>
        {isBusy ? words.makingPlan : isDown ? words.reviewAndRenew : words.reviewPlan}
        {of}
      </button>
      <ProblemMessage problem={problem} />
    </>
  );
}

/** Renders a button that resumes an interrupted run and opens it. */
export function Resume({ cluster }: { readonly cluster: string }): JSX.Element | null {
  const page = usePage();
  const { words, session, api, go } = page;
  const { isBusy, problem, run } = useAction();
  if (session.role === "viewer") return null;
  const resume = async (): Promise<void> => {
    const { id } = (await api.send("POST", `clusters/${encodeURIComponent(cluster)}/resume`)) as {
      id: string;
    };
    go(addressWith(page, { view: "runs", id }));
  };
  return (
    <>
      <button class="button strong" type="button" aria-disabled={isBusy} onClick={() => run(resume)}>
        {words.resume}
      </button>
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
