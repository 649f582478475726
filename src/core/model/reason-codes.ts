// Derives the codes of all reasons, and their parameters, from the placeholders in released-reasons.ts.
import type { releasedSentences } from "./released-reasons.ts";

type Sentences = typeof releasedSentences;

export type ReasonCode = keyof Sentences;

type Placeholders<Text> = Text extends `${string}{${infer First}}${infer Rest}`
  ? First | Placeholders<Rest>
  : never;

type ParamName<P> = P extends `${infer Name}:${string}` ? Name : P;

type ParamType<P, Nested> = P extends `${string}:reason`
  ? Nested
  : P extends `${string}:number`
    ? number
    : string;

/** The reasons that have no parameters. */
export type FixedReasonCode = {
  [C in ReasonCode]: [Placeholders<Sentences[C]>] extends [never] ? C : never;
}[ReasonCode];

/** The parameters of the other reasons. `Nested` is the type of a reason inside another one. */
export type ReasonParamsByCode<Nested> = {
  [C in Exclude<ReasonCode, FixedReasonCode>]: {
    readonly [P in Placeholders<Sentences[C]> as ParamName<P>]: ParamType<P, Nested>;
  };
};
