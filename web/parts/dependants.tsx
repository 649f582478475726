// Lists what still depends on the old keys of a rotation.
import type { JSX } from "preact";
import type { RunView } from "../../src/daemon/views/documents.ts";
import { usePage } from "../page.ts";

export function Dependants({
  dependants,
}: {
  readonly dependants: RunView["dependants"];
}): JSX.Element | null {
  const { words } = usePage();
  if (dependants === undefined) return null;
  return (
    <section class="part">
      <h2>{words.dependants}</h2>
      {dependants.map(({ name, text }) => (
        <p key={`${name} ${text}`} class="alike">
          <code>{name}</code> {text}
        </p>
      ))}
      {dependants.length === 0 ? <p class="alike">{words.noDependants}</p> : null}
      <p class="quiet-text">{words.unseenDependants}</p>
    </section>
  );
}
