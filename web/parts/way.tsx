// A button, shown together with the equivalent command.
import type { ComponentChildren, JSX } from "preact";
import { Command } from "./command.tsx";

interface WayProps {
  readonly command: string | null;
  readonly children: ComponentChildren;
}

export function Way({ command, children }: WayProps): JSX.Element {
  return (
    <div class="way">
      {children}
      {command === null ? null : <Command text={command} />}
    </div>
  );
}
