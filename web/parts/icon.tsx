// Status icons. Each has a distinct shape, so that it can be recognized without color.
import type { JSX } from "preact";
import type { RunRow } from "../../src/daemon/views/documents.ts";
import type { DisplayStatus } from "../status.ts";

export type Shape = "down" | "due" | "live" | "lost" | "ok" | "todo";
export type Tone = "down" | "due" | "live" | "quiet" | "";

const drawn: Record<Shape, JSX.Element> = {
  down: (
    <path
      fill-rule="evenodd"
      d="M4.1 0h5.800L14 4.100v5.800L9.900 14H4.100L0 9.900V4.100zM4.900 3.700 3.700 4.900 5.800 7 3.700 9.100l1.200 1.200L7 8.200l2.100 2.100 1.200-1.200L8.200 7l2.100-2.100-1.200-1.200L7 5.800z"
    />
  ),
  due: <path fill-rule="evenodd" d="M7 .6 14 13.200H0zM6.200 5v4h1.600V5zm0 5.200v1.600h1.600v-1.600z" />,
  live: <path class="ring" d="M7 1.500a5.500 5.500 0 1 1-5.500 5.500" />,
  lost: <circle class="ring" cx="7" cy="7" r="5.500" stroke-dasharray="2.300 2.020" />,
  ok: <path class="tick" d="m2 7.500 3.400 3.300L12 3.600" />,
  todo: <circle cx="7" cy="7" r="1.500" />,
};

export const shapes: Record<DisplayStatus, readonly [Shape, Tone]> = {
  down: ["down", "down"],
  critical: ["due", "down"],
  due: ["due", "due"],
  running: ["live", "live"],
  unreachable: ["lost", ""],
  invalid: ["due", "due"],
  stale: ["lost", ""],
  unknown: ["todo", "quiet"],
  partial: ["lost", ""],
  healthy: ["ok", "quiet"],
};

const runShapes: Record<RunRow["state"], readonly [Shape, Tone]> = {
  running: ["live", "live"],
  succeeded: ["ok", "quiet"],
  "rolled-back": ["todo", "quiet"],
  stopped: ["due", "due"],
  ended: ["todo", "quiet"],
  cancelled: ["todo", "quiet"],
  failed: ["down", "down"],
};

export function getRunShape(state: RunRow["state"], isIncomplete = false): readonly [Shape, Tone] {
  return isIncomplete ? shapes.due : runShapes[state];
}

/** Renders a status icon. It is hidden from screen readers, because a text label is always next to it. */
export function Icon({ shape, tone = "" }: { readonly shape: Shape; readonly tone?: Tone }): JSX.Element {
  return (
    <svg class={`icon ${tone}`} viewBox="0 0 14 14" aria-hidden="true">
      {drawn[shape]}
    </svg>
  );
}
