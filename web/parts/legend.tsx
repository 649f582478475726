// The legend of the timeline.
import type { ComponentChildren, JSX } from "preact";
import { usePage } from "../page.ts";

export function Legend(): JSX.Element {
  const { words } = usePage();
  return (
    <div class="legend">
      <Entry text={words.legend.ends}>
        <circle class="mark" r="4.500" />
      </Entry>
      <Entry text={words.legend.renews}>
        <path class="reserve" d="M-12-5V5M-12 0H6" />
        <circle class="mark self" cx="8" r="4.500" />
      </Entry>
      <Entry text={words.legend.authority}>
        <rect class="mark" x="-5" y="-5" width="10" height="10" />
      </Entry>
      <Entry text={words.legend.old}>
        <circle class="mark old" r="4.500" />
      </Entry>
    </div>
  );
}

function Entry({
  text,
  children,
}: {
  readonly text: string;
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <span>
      <svg aria-hidden="true" viewBox="-13 -6 26 12">
        {children}
      </svg>
      {text}
    </span>
  );
}
