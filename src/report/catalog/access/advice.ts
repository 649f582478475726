// Advice for the errors of `kubeconfig refresh` and `kubeconfig issue`.
import { setServerCommand } from "../../commands/change-address.ts";
import { note, run } from "../action.ts";
import type { TopicAdvice } from "../subject.ts";

export const accessAdvice = {
  errors: {
    "access-refused": ({ why }) => [note(`access-${why}`)],
    "kubeconfig-test-failed": ({ otherServer }) => [
      note("access-check-server"),
      ...(otherServer ? [run("access-set-server", setServerCommand(otherServer))] : []),
    ],
  },
} satisfies TopicAdvice;
