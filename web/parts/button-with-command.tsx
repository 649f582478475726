// A button, shown together with the equivalent command.
import type { ComponentChildren, JSX } from "preact";
import { Command } from "./command.tsx";

interface ButtonWithCommandProps {
  readonly command: string | null;
  readonly children: ComponentChildren;
}

export function ButtonWithCommand({ command, children }: ButtonWithCommandProps): JSX.Element {
  return (
    <div class="way">
      {children}
      {command === null ? null : <Command text={command} />}
    </div>
  );
}
