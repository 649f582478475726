// The buttons that stop, resume and roll back a run.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { RunView } from "../../src/daemon/views/documents.ts";
import { addressWith, usePage } from "../page.ts";
import { ButtonWithCommand } from "../parts/button-with-command.tsx";
import { awaitsOthers, RejectFollowUp } from "../parts/pending-changes.tsx";
import { ProblemMessage } from "../parts/problem-message.tsx";
import { Resume } from "../parts/row-action.tsx";
import { useAction } from "../parts/use-action.ts";

export function RunActions({ run }: { readonly run: RunView }): JSX.Element {
  const { words, api, session } = usePage();
  const { isBusy, problem, run: request } = useAction();
  const [isStopping, setStopping] = useState(false);
  const [isOpen, setOpen] = useState(false);
  const isRollbackPending = run.pending?.kind === "rollback";
  // The commands need no second approver.
  const showsCommands = run.requiredApprovals === 1;
  const stop = (): void =>
    request(async () => {
      await api.send("POST", `runs/${encodeURIComponent(run.id)}/stop`);
      setStopping(true);
    });
  return (
    <div class="act">
      {run.canStop && session.role !== "viewer" ? (
        <ButtonWithCommand command={isStopping ? null : run.stop} host={run.host}>
          <button type="button" class="button" aria-disabled={isBusy || isStopping} onClick={stop}>
            {isStopping ? words.stopping : words.stopAfterStep}
          </button>
        </ButtonWithCommand>
      ) : null}
      {run.resume === null ? null : (
        <ButtonWithCommand command={showsCommands ? run.resume : null}>
          <Resume cluster={run.cluster} pending={run.pending} />
        </ButtonWithCommand>
      )}
      {run.undo === null || isRollbackPending ? null : (
        <ButtonWithCommand command={showsCommands ? run.undo : null}>
          <button type="button" class="button" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
            {words.undo}
          </button>
        </ButtonWithCommand>
      )}
      {(isOpen || isRollbackPending) && run.undo !== null ? <RollbackForm run={run} /> : null}
      <ProblemMessage problem={problem} />
    </div>
  );
}

function RollbackForm({
  run: { id, cluster, undoRisk, pending, requiredApprovals },
}: {
  readonly run: RunView;
}): JSX.Element {
  const page = usePage();
  const { words, api, session, go } = page;
  const { isBusy, problem, run: request } = useAction();
  const approvals = pending?.kind === "rollback" ? pending.approvals : undefined;
  const isLast = (approvals?.count ?? 0) + 1 >= requiredApprovals;
  const submit = (event: Event): void => {
    event.preventDefault();
    request(async () => {
      const path = `runs/${encodeURIComponent(id)}/undo${undoRisk === undefined ? "" : "?allowed=true"}`;
      const started = (await api.send("POST", path)) as { id: string | null };
      // The rollback is a separate run, which appears first in the list.
      if (started.id !== null) go(addressWith(page, { view: "runs" }));
    });
  };
  return (
    <form class="answer-box" aria-label={words.undoTitle} onSubmit={submit}>
      <h2>{words.undoTitle}</h2>
      {undoRisk === undefined ? null : (
        <p>
          <b class="down">{undoRisk}</b>
        </p>
      )}
      <p>{words.undoText}</p>
      {requiredApprovals === 1 ? null : <p>{words.needsAdmins(requiredApprovals)}</p>}
      {session.role !== "admin" ? (
        <p>{words.onlyAdmins}</p>
      ) : awaitsOthers(approvals, session) ? (
        <p role="status">{words.awaitsOthers}</p>
      ) : (
        <>
          {undoRisk === undefined ? null : (
            <label>
              <input type="checkbox" required />
              {words.acceptRisk}
            </label>
          )}
          <button class="button" aria-disabled={isBusy}>
            {isLast ? words.undoNow : words.requestRollback}
          </button>
        </>
      )}
      {approvals === undefined ? null : <RejectFollowUp cluster={cluster} />}
      <ProblemMessage problem={problem} />
    </form>
  );
}
