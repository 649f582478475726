// The answers of a script: fields that end with NUL. `=N` begins that of task N, `+` is a value, `.` alone ends it, so that a cut
// answer is never taken for a whole one. `#COUNT BASE64` are bytes for the values behind it, `#- BASE64` as many as there are: `&N` is a
// value of the next N of them, `&` of all that are left.

/** The first field says what kind of answer it is; `silent` when the script ended without one. */
export type Answer = readonly [kind: string, ...fields: readonly Uint8Array[]];

/** Whole answers by the number of their task. */
export function parseAnswers(stdout: Uint8Array): ReadonlyMap<number, Answer> {
  const answers = new Map<number, Answer>();
  let task = -1;
  let values: Uint8Array[] = [];
  let pool: Uint8Array = new Uint8Array();
  for (const field of fieldsOf(stdout)) {
    const [mark, rest] = [String.fromCharCode(field[0] ?? 0), field.subarray(1)];
    if (mark === "+") values.push(rest);
    else if (mark === "#") pool = poolOf(rest);
    else if (mark === "&") {
      const count = rest.length === 0 ? pool.length : Number(textOf(rest));
      // Not all bytes came: what is theirs is no answer.
      if (count > pool.length) task = -1;
      values.push(pool.subarray(0, count));
      pool = pool.subarray(count);
    } else {
      if (mark === "." && task >= 0) answers.set(task, [textOf(values[0]), ...values.slice(1)]);
      values = [];
      task = mark === "=" ? Number(textOf(rest)) : -1;
    }
  }
  return answers;
}

/** Empty when it is not as long as it should be: then the answers cannot be told apart. */
function poolOf(field: Uint8Array): Uint8Array {
  const space = field.indexOf(32);
  const count = textOf(field.subarray(0, space));
  const bytes = new Uint8Array(Buffer.from(textOf(field.subarray(space + 1)), "base64"));
  return count === "-" || Number(count) === bytes.length ? bytes : new Uint8Array();
}

function fieldsOf(bytes: Uint8Array): readonly Uint8Array[] {
  const fields: Uint8Array[] = [];
  let start = 0;
  for (let end = bytes.indexOf(0); end !== -1; end = bytes.indexOf(0, start)) {
    fields.push(bytes.subarray(start, end));
    start = end + 1;
  }
  return fields;
}

/** A field as text; empty when there is none. */
export function textOf(field: Uint8Array | undefined): string {
  return field === undefined ? "" : Buffer.from(field).toString("utf8");
}
