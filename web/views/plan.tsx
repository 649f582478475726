// The plan view: the planned changes, next to the approval form.
import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import type { PlanView } from "../../src/daemon/views/documents.ts";
import { addressWith, linkTo, useDocument, usePage } from "../page.ts";
import { Dependants } from "../parts/dependants.tsx";
import { DocumentPlaceholder } from "../parts/document-placeholder.tsx";
import { Icon } from "../parts/icon.tsx";
import { ProblemMessage } from "../parts/problem-message.tsx";
import { RecommendedActions } from "../parts/recommended-actions.tsx";
import { Phrases, Title } from "../parts/title.tsx";
import { PlanAnswerForm } from "./plan-answer.tsx";

export function Plan({ id }: { readonly id: string }): JSX.Element {
  const page = usePage();
  const { words, dates } = page;
  const { value: plan, problem } = useDocument<PlanView>(`plans/${encodeURIComponent(id)}`);
  const currentId = plan?.id ?? id;
  // A link from an earlier release holds only the digest. Updates are announced under the full id.
  useEffect(() => {
    if (currentId !== id) page.go(addressWith(page, { view: "plans", id: currentId }), "replace");
  }, [page, id, currentId]);
  if (plan === null) return <DocumentPlaceholder title={words.plan} problem={problem} />;
  return (
    <>
      <p class="crumb">
        <a href={linkTo(page, { view: "plans" })}>{words.plans}</a> /{" "}
        <a href={linkTo(page, { id: plan.cluster })}>{plan.cluster}</a>
      </p>
      <ProblemMessage problem={problem} />
      <div class="plan">
        <div class="plan-says">
          <Title text={`${plan.cluster}${words.colon}${plan.title}`} />
          <StaysExpired plan={plan} />
          <p>
            <Phrases text={plan.lead} />
          </p>
          <dl class="pairs part">
            {plan.facts.map(({ label, text }) => (
              <div key={label}>
                <dt>{label}</dt>
                <dd>{text}</dd>
              </div>
            ))}
            {plan.latestStart === null || plan.state !== "waiting" ? null : (
              <div>
                <dt>{words.latestStart}</dt>
                <dd>{plan.latestStart < Date.now() ? words.overdue : dates.moment(plan.latestStart)}</dd>
              </div>
            )}
          </dl>
        </div>
        <PlanAnswerForm key={plan.id} plan={plan} />
        <div class="plan-does">
          {plan.steps.length === 0 ? null : (
            <section class="part">
              <h2>{words.order1}</h2>
              <ol class="steps">
                {plan.steps.map(({ phase, text }, index) => (
                  <li key={`${index} ${phase}`}>
                    <span class="count">{index + 1}</span>
                    <b>{phase}</b>
                    <span>{text}</span>
                  </li>
                ))}
              </ol>
            </section>
          )}
          {plan.stages.map(({ title, lines }) => (
            <section key={title} class="part">
              <h2>{title}</h2>
              <p class="stage">{lines.join("\n")}</p>
            </section>
          ))}
          <Changes changes={plan.changes} />
          <Dependants dependants={plan.dependants} />
          <details open={plan.operation !== undefined}>
            <summary>{words.printed}</summary>
            <pre class={plan.operation === undefined ? "log" : "log wrapped"}>{plan.printed}</pre>
          </details>
        </div>
      </div>
    </>
  );
}

function StaysExpired({ plan: { staysExpired } }: { readonly plan: PlanView }): JSX.Element | null {
  if (staysExpired === null) return null;
  return (
    <div class="note stays-expired">
      <Icon shape="down" tone="down" />
      <div>
        <b>{staysExpired.text}</b>
        <RecommendedActions actions={staysExpired.actions} />
      </div>
    </div>
  );
}

interface ChangeGroup {
  readonly was: number | null;
  readonly nodes: string;
  readonly names: readonly string[];
}

/** Groups the certificates that expire on the same day and are stored on the same nodes. */
function groupChanges(changes: PlanView["changes"], dayOf: (at: number) => string): readonly ChangeGroup[] {
  const groups = new Map<string, ChangeGroup>();
  for (const { name, nodes, was } of changes) {
    const where = nodes.join(" ");
    const key = `${was === null ? "" : dayOf(was)} ${where}`;
    const before = groups.get(key) ?? { was, nodes: where, names: [] };
    if (!before.names.includes(name)) groups.set(key, { ...before, names: [...before.names, name] });
  }
  return [...groups.values()].sort((a, b) => (a.was ?? Infinity) - (b.was ?? Infinity));
}

function Changes({ changes }: { readonly changes: PlanView["changes"] }): JSX.Element | null {
  const { words, dates } = usePage();
  if (changes.length === 0) return null;
  return (
    <section class="part">
      <h2>{words.certificates}</h2>
      {groupChanges(changes, dates.iso).map(({ was, nodes, names }) => (
        <p key={`${was} ${nodes}`} class="alike">
          {was === null ? null : (
            <b class={was < Date.now() ? "down" : ""}>
              {was < Date.now() ? words.endedAlready(dates.day(was)) : words.ends(dates.day(was))}
            </b>
          )}
          <span class="quiet-text">
            {words.space}
            {words.on} {nodes}
          </span>
          <br />
          {names.map((name, index) => (
            <span key={name}>
              {index === 0 ? "" : words.comma}
              <span class="together">{name}</span>
            </span>
          ))}
        </p>
      ))}
    </section>
  );
}
