// Advice for the refusals of `change-address` and `csr migrate-kubelets`.
import { note } from "../action.ts";
import type { TopicAdvice } from "../subject.ts";

export const reconfigurationErrorsAdvice = {
  errors: { "reconfiguration-refused": ({ why }) => [note(`reconfigure-${why}`)] },
} satisfies TopicAdvice;
