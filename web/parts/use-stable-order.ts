// Freezes the order of rows while the user points at or focuses them. Updates still change their content.
import { useEffect, useLayoutEffect, useReducer, useRef } from "preact/hooks";

/** The idle time after which the pointer and the focus are ignored, so that an unattended display shows urgent rows first. */
const restMs = 60_000;

export interface StableOrder<T> {
  readonly shown: T;
  readonly hold: {
    readonly onPointerMove: () => void;
    readonly onPointerLeave: () => void;
    readonly onKeyDown: () => void;
    readonly onFocusIn: () => void;
    readonly onFocusOut: () => void;
  };
}

/** Returns the order to show, and the event handlers that freeze it. A change of `wish` (sort or filter) applies immediately. */
export function useStableOrder<T>(wanted: T, wish: string): StableOrder<T> {
  const [, draw] = useReducer((count: number) => count + 1, 0);
  const state = useRef({ shown: wanted, wish, pointerAt: 0, focusAt: 0 });
  const { current } = state;
  const isHeld = Date.now() - Math.max(current.pointerAt, current.focusAt) < restMs;
  const focused = document.activeElement?.id;
  if (!isHeld || current.wish !== wish) Object.assign(current, { shown: wanted, wish });

  // Restore the focus, which the browser drops when a row is moved or is recreated in another group.
  useLayoutEffect(() => {
    if (focused === undefined || focused === "" || document.activeElement !== document.body) return;
    document.getElementById(focused)?.focus({ preventScroll: true });
  });
  useEffect(() => {
    if (!isHeld || current.shown === wanted) return undefined;
    const timer = setTimeout(() => draw(0), restMs);
    return () => clearTimeout(timer);
  });

  const release = (): void => {
    if (current.shown !== wanted) draw(0);
  };
  return {
    shown: current.shown,
    hold: {
      onPointerMove: () => {
        current.pointerAt = Date.now();
      },
      onPointerLeave: () => {
        current.pointerAt = 0;
        release();
      },
      onKeyDown: () => {
        current.focusAt = Date.now();
      },
      onFocusIn: () => {
        current.focusAt = Date.now();
      },
      onFocusOut: () => {
        current.focusAt = 0;
        release();
      },
    },
  };
}
