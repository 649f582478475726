// A control that selects one of a few values.
import type { JSX } from "preact";

interface ChoiceProps<T> {
  readonly name: string;
  readonly value: T;
  readonly options: readonly (readonly [value: T, label: string])[];
  readonly onChoose: (value: T) => void;
}

export function Choice<T extends string | number>({
  name,
  value,
  options,
  onChoose,
}: ChoiceProps<T>): JSX.Element {
  return (
    <div class="choice" role="group" aria-label={name}>
      {options.map(([one, label]) => (
        <button key={one} type="button" aria-pressed={one === value} onClick={() => onChoose(one)}>
          {label}
        </button>
      ))}
    </div>
  );
}
