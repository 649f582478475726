// A placeholder for a document that is loading or failed to load.
import type { JSX } from "preact";
import type { Problem } from "../../src/daemon/views/documents.ts";
import { linkTo, usePage } from "../page.ts";
import { ProblemMessage } from "./problem-message.tsx";
import { Title } from "./title.tsx";

export function DocumentPlaceholder({
  title,
  problem,
}: {
  readonly title: string;
  readonly problem: Problem | null;
}): JSX.Element {
  const page = usePage();
  const { words } = page;
  return (
    <div class="void" aria-busy={problem === null}>
      <Title text={title} />
      <ProblemMessage problem={problem} />
      {problem === null ? null : (
        <p>
          <a class="button" href={linkTo(page, {})}>
            {words.clusters}
          </a>
        </p>
      )}
    </div>
  );
}
