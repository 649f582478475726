// The table of a cluster's webhooks and aggregated APIs, with one row for each server.
import type { JSX } from "preact";
import type { InClusterView } from "../../src/daemon/views/documents.ts";
import { usePage } from "../page.ts";
import { Icon, type Shape, type Tone } from "../parts/icon.tsx";

type Backend = InClusterView["backends"][number];

const maxCallers = 3;
const shapes: Record<Backend["status"], readonly [Shape, Tone]> = {
  healthy: ["ok", "quiet"],
  "at-risk": ["due", "due"],
  failing: ["down", "down"],
  unavailable: ["todo", "quiet"],
  unknown: ["todo", "quiet"],
};

export function Backends({ inCluster }: { readonly inCluster: InClusterView }): JSX.Element {
  const { words } = usePage();
  const { backends, omittedCallers, omittedFindings } = inCluster;
  return (
    <>
      {backends.length === 0 ? null : (
        <table class="list backends">
          <thead>
            <tr>
              <th>{words.backend}</th>
              <th>{words.callers}</th>
              <th>{words.firstExpiry}</th>
              <th>{words.state}</th>
            </tr>
          </thead>
          <tbody>
            {backends.map((backend) => (
              <Line key={backend.address} backend={backend} />
            ))}
          </tbody>
        </table>
      )}
      {omittedCallers + omittedFindings === 0 ? null : <p class="quiet-text">{words.omitted}</p>}
    </>
  );
}

function Line({ backend }: { readonly backend: Backend }): JSX.Element {
  const { words, dates } = usePage();
  const { address, callers, status, notAfter } = backend;
  const [shape, tone] = shapes[status];
  return (
    <tr>
      <td>
        <b>{address}</b>
      </td>
      <td>
        {callers.slice(0, maxCallers).join(words.comma)}
        {callers.length > maxCallers ? ` (+${callers.length - maxCallers})` : ""}
      </td>
      <td class="quiet-text">{notAfter === null ? "" : dates.day(notAfter)}</td>
      <td class="together">
        <Icon shape={shape} tone={tone} /> {words.backendStatuses[status]}
      </td>
    </tr>
  );
}
