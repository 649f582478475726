// A button that opens a plan, and creates it first if necessary.
import type { ComponentChildren, JSX } from "preact";
import { addressWith, linkTo, usePage } from "../page.ts";
import { ProblemMessage } from "./problem-message.tsx";
import { useAction } from "./use-action.ts";

interface PlanButtonProps {
  /** The ID stays the same when the plan is created, so that the button keeps the focus. */
  readonly id: string;
  readonly isStrong?: boolean;
  readonly cluster: string;
  /** The id of the plan, or null if there is none yet. */
  readonly plan: string | null;
  /** The route that creates the plan, relative to the cluster. */
  readonly route: string;
  readonly body?: unknown;
  readonly children: ComponentChildren;
}

export function PlanButton({
  id,
  isStrong,
  cluster,
  plan,
  route,
  body,
  children,
}: PlanButtonProps): JSX.Element | null {
  const page = usePage();
  const { words, session, api, go } = page;
  const { isBusy, problem, run } = useAction();
  const common = { id, class: isStrong ? "button strong" : "button" };
  const of = <span class="unseen"> {cluster}</span>;
  if (plan !== null)
    return (
      <a {...common} href={linkTo(page, { view: "plans", id: plan })}>
        {children}
        {of}
      </a>
    );
  if (session.role === "viewer") return null;
  const create = async (): Promise<void> => {
    const created = await api.plan(`clusters/${encodeURIComponent(cluster)}/${route}`, body);
    go(addressWith(page, { view: "plans", id: created.id }));
  };
  return (
    <>
      <button {...common} type="button" aria-disabled={isBusy} onClick={() => run(create)}>
        {isBusy ? words.makingPlan : children}
        {of}
      </button>
      <ProblemMessage problem={problem} />
    </>
  );
}
