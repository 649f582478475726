// The form that plans a repair, a CSR approval or a key rotation, and the open plans of these operations.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { OperationsView } from "../../src/daemon/views/documents.ts";
import { addressWith, linkTo, usePage } from "../page.ts";
import { ProblemMessage } from "../parts/problem-message.tsx";
import { useAction } from "../parts/use-action.ts";

type Offer = OperationsView["offered"][number];

const isList = (option: Offer["options"][number]): boolean => option === "restart" || option === "ignore";

export function Operations({
  cluster,
  operations: { offered, plans },
}: {
  readonly cluster: string;
  readonly operations: OperationsView;
}): JSX.Element | null {
  const page = usePage();
  const { words, session } = page;
  const [chosen, setChosen] = useState<Offer["operation"] | null>(null);
  const allowed = offered.filter(({ role }) => session.role === "admin" || session.role === role);
  const offer = allowed.find(({ operation }) => operation === chosen);
  if (allowed.length + plans.length === 0) return null;
  return (
    <section class="operations" aria-label={words.operations}>
      {plans.map(({ id, title, state }) => (
        <p key={id}>
          <a href={linkTo(page, { view: "plans", id })}>{title}</a>
          {words.colon}
          {words.planStates[state]}
        </p>
      ))}
      <div class="operation-buttons">
        {allowed.map(({ operation }) => (
          <button
            key={operation}
            type="button"
            class="button"
            aria-expanded={operation === chosen}
            onClick={() => setChosen(operation === chosen ? null : operation)}
          >
            {words.operationNames[operation]}
          </button>
        ))}
      </div>
      {offer === undefined ? null : <Form key={offer.operation} cluster={cluster} offer={offer} />}
    </section>
  );
}

function Form({ cluster, offer }: { readonly cluster: string; readonly offer: Offer }): JSX.Element {
  const page = usePage();
  const { words, api, go } = page;
  const { isBusy, problem, run } = useAction();
  const [names, setNames] = useState<readonly string[]>([]);
  const submit = (event: Event): void => {
    event.preventDefault();
    const data = new FormData(event.currentTarget as HTMLFormElement);
    const options = offer.options.flatMap((option) => {
      const value = data.get(option);
      if (typeof value !== "string" || value === "") return [];
      return [[option, isList(option) ? (value.match(/[^\s,，、]+/g) ?? []) : true] as const];
    });
    const request = { operation: offer.operation, names, ...Object.fromEntries(options) };
    run(async () => {
      const { id } = await api.plan(`clusters/${encodeURIComponent(cluster)}/operations`, request);
      go(addressWith(page, { view: "plans", id }));
    });
  };
  return (
    <form class="answer-box" aria-label={words.operationNames[offer.operation]} onSubmit={submit}>
      {offer.names.map((name) => (
        <label key={name}>
          <input
            type="checkbox"
            required={names.length === 0}
            checked={names.includes(name)}
            onChange={() => setNames(offer.names.filter((one) => names.includes(one) !== (one === name)))}
          />
          <code>{name}</code>
        </label>
      ))}
      {offer.options.map((option) =>
        isList(option) ? (
          <label key={option} class="field">
            {words.operationOptions[option]}
            <input name={option} autocomplete="off" placeholder="deployment/NAMESPACE/NAME" />
          </label>
        ) : (
          <label key={option}>
            <input type="checkbox" name={option} />
            {words.operationOptions[option]}
          </label>
        ),
      )}
      <button class="button strong" aria-disabled={isBusy}>
        {isBusy ? words.makingPlan : words.createPlan}
      </button>
      <small>{words.planChangesNothing}</small>
      <ProblemMessage problem={problem} />
    </form>
  );
}
