// Advice for the errors of `kubeconfig refresh` and `kubeconfig issue`.
import { note } from "../action.ts";
import type { TopicAdvice } from "../subject.ts";

export const accessAdvice = {
  errors: {
    "access-refused": ({ why }) => [note(`access-${why}`)],
    "kubeconfig-test-failed": () => [note("access-check-server")],
  },
} satisfies TopicAdvice;
