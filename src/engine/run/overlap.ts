// Runs two independent parts of a run at the same time, and reports them as if they ran in sequence.
import type { RunEvent } from "./events.ts";
import type { RunContext } from "./run-context.ts";

type Part = (context: RunContext) => Promise<void>;

/** The events of `second` are held back until `first` has succeeded. A failure cancels the other part, and is thrown when both have ended. */
export async function runOverlapped(context: RunContext, first: Part, second: Part): Promise<void> {
  const failed = new AbortController();
  const signal = AbortSignal.any([failed.signal, ...(context.signal ? [context.signal] : [])]);
  let held: RunEvent[] | null = [];
  const emit = (event: RunEvent): void => (held ? void held.push(event) : context.emit(event));
  const release = (): void => {
    for (const event of held ?? []) context.emit(event);
    held = null;
  };
  const parts = [first({ ...context, signal }).then(release), second({ ...context, signal, emit })];
  try {
    await Promise.all(parts);
  } catch (error) {
    failed.abort();
    await Promise.allSettled(parts);
    throw error;
  }
}
