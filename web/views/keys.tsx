// The dialog that lists the keyboard shortcuts.
import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { usePage } from "../page.ts";

export function Keys({ onClose }: { readonly onClose: () => void }): JSX.Element {
  const { words } = usePage();
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => dialog.current?.showModal(), []);
  const names = words.keyNames;
  const keys: readonly (readonly [keys: string, what: string])[] = [
    ["/", names.search],
    ["j k", names.rows],
    ["Enter", names.open],
    ["g c", names.clusters],
    ["g p", names.plans],
    ["g r", names.runs],
    ["g h", names.history],
    ["Esc", names.back],
    ["?", names.keys],
  ];
  return (
    <dialog ref={dialog} aria-labelledby="keys" onClose={onClose}>
      <h2 id="keys">{words.keys}</h2>
      <dl class="pairs">
        {keys.map(([key, what]) => (
          <div key={key}>
            <dt>
              {key.split(" ").map((one) => (
                <kbd key={one}>{one}</kbd>
              ))}
            </dt>
            <dd>{what}</dd>
          </div>
        ))}
      </dl>
      <form method="dialog">
        <button class="button">{words.close}</button>
      </form>
    </dialog>
  );
}
