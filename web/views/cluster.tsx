// The cluster view: its findings and its certificates.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { ClusterView, ShownFinding } from "../../src/daemon/views/documents.ts";
import { linkTo, useDocument, usePage } from "../page.ts";
import { ButtonWithCommand } from "../parts/button-with-command.tsx";
import { Command } from "../parts/command.tsx";
import { DocumentPlaceholder } from "../parts/document-placeholder.tsx";
import { Icon, type Shape, shapes, type Tone } from "../parts/icon.tsx";
import { Labels } from "../parts/labels.tsx";
import { PendingChanges } from "../parts/pending-changes.tsx";
import { PlanButton } from "../parts/plan-button.tsx";
import { RecommendedActions } from "../parts/recommended-actions.tsx";
import { ScanButton, OperationButton, RenewalAction } from "../parts/row-action.tsx";
import { ScanAge } from "../parts/scan-age.tsx";
import { Sentence } from "../parts/sentence.tsx";
import { Title } from "../parts/title.tsx";
import { toDisplayStatus, hasOutdatedScan } from "../status.ts";
import { Backends } from "./backends.tsx";
import { CertificateGraph } from "./certificate-graph.tsx";
import { Operations } from "./operations.tsx";

export function Cluster({ id }: { readonly id: string }): JSX.Element {
  const page = usePage();
  const { words } = page;
  const { value: cluster, problem } = useDocument<ClusterView>(`clusters/${encodeURIComponent(id)}`);
  if (cluster === null) return <DocumentPlaceholder title={id} problem={problem} />;
  const { row, nodes, policy, look, findings, authorities, inCluster, operations, earlyRenewal } = cluster;
  const status = toDisplayStatus(row);
  const [shape, tone] = shapes[status];
  const isAdvised =
    row.command === look ||
    findings.some(({ actions }) => actions.some(({ command }) => command === row.command));
  return (
    <>
      <p class="crumb">
        <a href={linkTo(page, {})}>{words.clusters}</a> / {row.id}
      </p>
      <div class="head">
        <div>
          <Title text={row.id} answer={words.statuses[status]}>
            <span class={`status ${tone}`}>
              <Icon shape={shape} tone={tone} /> {words.statuses[status]}
            </span>
          </Title>
          <p class="facts">
            {row.kind === "" ? null : <span>{row.kind}</span>}
            {nodes.length === 0 ? null : <span>{words.nodes(nodes.length)}</span>}
            <ScanAge row={row} />
            <span>{policy}</span>
            <Labels labels={row.labels} />
            <a href={linkTo(page, { view: "history", cluster: id })}>{words.historyOf}</a>
          </p>
          <p class="reason">
            {status === "healthy" ? row.effect : <b>{row.effect}</b>}
            {row.headline === row.effect || status === "partial" ? null : `${words.space}${row.headline}`}
            {row.detail === "" ? null : `${words.space}${row.detail}`}
          </p>
          <PendingChanges row={row} />
        </div>
        <div class="act">
          <OperationButton row={row} />
          {row.action === null || row.action.kind === "look" ? null : (
            <ButtonWithCommand command={row.command}>
              <RenewalAction row={row} />
            </ButtonWithCommand>
          )}
          {row.action?.kind === "look" && row.command !== null && !isAdvised ? (
            <Command text={row.command} />
          ) : null}
          <ButtonWithCommand command={look}>
            <ScanButton row={row} />
          </ButtonWithCommand>
          {earlyRenewal === undefined ? null : (
            <PlanButton id={`early-${id}`} cluster={id} plan={earlyRenewal.plan} route="plan?early=true">
              {words.renewEarly}
            </PlanButton>
          )}
        </div>
      </div>
      <Findings findings={findings} shown={row.action?.kind === "look" ? look : row.command} />
      {operations === undefined ? null : <Operations cluster={id} operations={operations} />}
      <CertificateGraph authorities={authorities} nodes={nodes} isOld={hasOutdatedScan(status)} />
      {inCluster === undefined ? null : <Backends inCluster={inCluster} />}
    </>
  );
}

const maxFindings = 6;
const severities: Record<ShownFinding["severity"], readonly [Shape, Tone]> = {
  critical: ["down", "down"],
  warning: ["due", "due"],
  info: ["todo", "quiet"],
};

interface FindingsProps {
  readonly findings: readonly ShownFinding[];
  readonly shown: string | null;
}

function Findings({ findings, shown: command }: FindingsProps): JSX.Element | null {
  const { words } = usePage();
  const [isOpen, setOpen] = useState(false);
  if (findings.length === 0) return null;
  const shown = isOpen ? findings : findings.slice(0, maxFindings);
  return (
    <>
      <ul class="findings" aria-label={words.findings}>
        {shown.map(({ code, severity, sentence, summary, names, actions }) => (
          <li key={`${code} ${sentence}`}>
            <Icon shape={severities[severity][0]} tone={severities[severity][1]} />
            <div>
              <Sentence sentence={sentence} summary={summary} names={names} />
              <RecommendedActions actions={actions} shown={command} />
            </div>
          </li>
        ))}
      </ul>
      {findings.length > shown.length ? (
        <button type="button" class="button" onClick={() => setOpen(true)}>
          {words.moreFindings(findings.length - shown.length)}
        </button>
      ) : null}
    </>
  );
}
