// How many columns a terminal uses for a text: two for East Asian wide characters (Unicode UAX #11), none for combining marks.
import { eastAsianWidth } from "get-east-asian-width";

/** The first and last code point of each block of combining marks. */
const combining: readonly (readonly [number, number])[] = [
  [0x0300, 0x036f],
  [0x1ab0, 0x1aff],
  [0x1dc0, 0x1dff],
  [0x20d0, 0x20ff],
  [0xfe20, 0xfe2f],
];

/** Returns the number of terminal columns of a text that has no control characters (see `safeText`). */
export function displayWidth(text: string): number {
  // Fast path: most log lines have no wide or combining characters.
  if (!/[^\u0000-\u02ff]/.test(text)) return text.length;
  let columns = 0;
  for (const char of text) columns += columnsOf(char.codePointAt(0) ?? 0);
  return columns;
}

function columnsOf(code: number): number {
  if (code < 0x300) return 1;
  return combining.some(([first, last]) => code >= first && code <= last) ? 0 : eastAsianWidth(code);
}
