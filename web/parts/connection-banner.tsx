// A banner that reports that the daemon is not responding, and how old the displayed data is.
import type { JSX } from "preact";
import { useEffect, useReducer } from "preact/hooks";
import { usePage } from "../page.ts";
import { Command } from "./command.tsx";
import { Icon } from "./icon.tsx";
import { useNow } from "./use-now.ts";

export function ConnectionBanner(): JSX.Element | null {
  const { words, documents } = usePage();
  const [, draw] = useReducer((count: number) => count + 1, 0);
  useEffect(() => documents.onLink(() => draw(0)), [documents]);
  const now = useNow();
  const since = documents.lostSince();
  if (since === null) return null;
  const minutes = Math.floor((now - since) / 60_000);
  return (
    <div class="note" role="alert">
      <Icon shape="due" tone="due" />
      <div>
        <b>{minutes < 1 ? words.mayBeOld : words.old(minutes)}</b>
        <p>{words.noAnswer}</p>
        <Command text="systemctl status perennial" />
      </div>
      <button type="button" class="button" onClick={documents.renew}>
        {words.tryAgain}
      </button>
    </div>
  );
}
