// Renders the tables of a check inside the cluster. Without `-o wide`, their length does not grow with the cluster.
import type {
  CallerRow,
  CertificateLocation,
  InClusterCertificateRow,
  InClusterResult,
} from "../../../core/model/checks/in-cluster-result.ts";
import { formatObjectName } from "../../../core/model/cluster/api-object.ts";
import {
  formatBackend,
  formatRepairTarget,
  repairTargetFor,
  callerStatuses,
} from "../../../core/model/cluster/in-cluster.ts";
import { distinctBy } from "../../../core/model/distinct.ts";
import { safeText } from "../../escape.ts";
import { messagesFor } from "../../messages.ts";
import { formatResidual } from "../../time.ts";
import { painter } from "../color.ts";
import { dropColumnsToFit, formatTable } from "../table.ts";
import type { CheckTextOptions } from "./check-tables.ts";

const maxCallers = 10;

interface TableOptions extends CheckTextOptions {
  readonly at: number;
}

/** Returns the tables that have rows. Each ends with a newline. */
export function inClusterTables(result: InClusterResult, options: TableOptions): readonly string[] {
  const tables = options.wide
    ? [allCertificatesTable(result.certificates, options), callerTable(result.callers, options)]
    : [accessTable(result.certificates, options), callerTable(result.callers, options)];
  return tables.filter((text) => text !== "");
}

/** Lists the certificates that the connection depends on: the first to expire of each kind. */
function accessTable(rows: readonly InClusterCertificateRow[], options: TableOptions): string {
  const { headings } = messagesFor(options.lang).check;
  const access = rows
    .filter(
      ({ location: { kind } }) => kind === "kubeconfig" || kind === "api-server" || kind === "cluster-ca",
    )
    .map((row) => ({ ...row, name: formatLocation(row.location, options) }));
  const cells = distinctBy(access, ({ name }) => name).map((first) => {
    const [{ notAfter } = first] = access.filter(({ name }) => name === first.name).toSorted(byUrgency);
    return [first.name, ...expiryCells(notAfter, options)];
  });
  return table([headings.certificate, headings.expires, headings.residual], cells, options);
}

function allCertificatesTable(rows: readonly InClusterCertificateRow[], options: TableOptions): string {
  const { headings } = messagesFor(options.lang).check;
  const { headings: own, unused } = messagesFor(options.lang).inClusterCheck;
  const cells = rows.map(({ location, notAfter, subject, owner, users }) => [
    formatLocation(location, options),
    ...expiryCells(notAfter, options),
    subject,
    owner?.product ?? "",
    location.kind === "object" && users?.length === 0 ? unused : formatUsers(users ?? []),
  ]);
  const header = [own.stored, headings.expires, headings.residual, own.subject, own.owner, own.users];
  return table(header, cells, options);
}

/** Lists the callers by the name that `renew` accepts, the failing ones first. Only `-o wide` lists each entry of a configuration. */
function callerTable(callers: readonly CallerRow[], options: TableOptions): string {
  const { headings } = messagesFor(options.lang).check;
  const { headings: own, statuses, moreCallers } = messagesFor(options.lang).inClusterCheck;
  const sorted = callers.toSorted(
    (a, b) => callerStatuses.indexOf(a.status) - callerStatuses.indexOf(b.status) || byUrgency(a, b),
  );
  const header = [own.caller, own.status, headings.expires, headings.residual, own.owner];
  const toCells = (row: CallerRow, name: string): readonly string[] => [
    name,
    statuses[row.status],
    ...expiryCells(row.notAfter, options),
    row.owner?.product ?? "",
  ];
  if (options.wide) {
    const cells = sorted.map((row) => [
      ...toCells(
        row,
        row.caller.webhook === null ? targetName(row) : `${targetName(row)} (${row.caller.webhook})`,
      ),
      formatBackend(row.backend),
      row.secret === null ? "" : `${row.secret.namespace}/${row.secret.name}`,
      `${row.podsChecked}/${row.pods}`,
    ]);
    return table([...header, own.backend, own.secret, own.pods], cells, options);
  }
  const targets = distinctBy(sorted, targetName);
  const cells = targets.slice(0, maxCallers).map((row) => toCells(row, targetName(row)));
  const omitted = targets.length - cells.length;
  return table(header, cells, options, [4, 2]) + (omitted > 0 ? `${moreCallers(omitted)}\n` : "");
}

function targetName({ caller }: CallerRow): string {
  return formatRepairTarget(repairTargetFor(caller));
}

type Expiring = Pick<CallerRow, "alarm" | "notAfter">;

function byUrgency(a: Expiring, b: Expiring): number {
  const never = Number.MAX_SAFE_INTEGER;
  return Number(b.alarm) - Number(a.alarm) || (a.notAfter ?? never) - (b.notAfter ?? never);
}

function formatLocation(location: CertificateLocation, { lang }: TableOptions): string {
  const { locations } = messagesFor(lang).inClusterCheck;
  switch (location.kind) {
    case "kubeconfig":
      return locations[location.role];
    case "api-server":
    case "cluster-ca":
      return locations[location.kind];
    case "ca-bundle":
      return `${formatObjectName({ ...location.object, group: "" })} (caBundle)`;
    case "pod":
      return `pods/${location.namespace}/${location.name}`;
    case "object":
      return `${formatObjectName(location.object)} (${location.key})`;
  }
}

function formatUsers([first = "", ...others]: readonly string[]): string {
  return others.length === 0 ? first : `${first} +${others.length}`;
}

function expiryCells(notAfter: number | null, { at, lang }: TableOptions): readonly string[] {
  if (notAfter === null) return ["", ""];
  const { date, over } = messagesFor(lang).check;
  return [date(notAfter), notAfter < at ? over : formatResidual(notAfter - at)];
}

/** Escapes the cells. `optionalColumns` are dropped, in that order, on a narrow terminal. */
function table(
  header: readonly string[],
  cells: readonly (readonly string[])[],
  { color, width = Number.POSITIVE_INFINITY }: TableOptions,
  optionalColumns: readonly number[] = [],
): string {
  if (cells.length === 0) return "";
  const rows = [header, ...cells.map((row) => row.map((cell) => safeText(cell) || "-"))];
  const paint = painter(color);
  return formatTable(dropColumnsToFit(rows, optionalColumns, { width }), {
    paint: (line, index) => (index === 0 ? paint("bold", line) : line),
  });
}
