// The dashboard's navigation state, encoded in the URL so that a shared link opens the same view.
import { prefix, stripPrefix } from "./prefix.ts";

export type Language = "en" | "zh";
export type View = "clusters" | "plans" | "runs" | "history";
/** The number of days that the timeline shows. */
export type Range = 90 | 365 | 3650;
export type Order = "urgency" | "name";

export interface Address {
  readonly view: View;
  /** The selected cluster, plan or run, or null for the list. */
  readonly id: string | null;
  readonly find: string;
  /** Shows only the clusters that have all of these labels, each as `KEY=VALUE`. */
  readonly labels: readonly string[];
  readonly range: Range;
  readonly order: Order;
  /** Shows only clusters with certificates that expire in this range, such as `2027-02-01..2027-03-01`. The end is exclusive. */
  readonly ends: string | null;
  /** The certificate whose details are open. */
  readonly open: string | null;
  /** The cluster whose history is shown, or null for all clusters. */
  readonly cluster: string | null;
  /** The user whose history is shown, or null for all users. */
  readonly user: string | null;
  readonly lang: Language | null;
}

const views: readonly View[] = ["clusters", "plans", "runs", "history"];
const ranges: readonly Range[] = [90, 365, 3650];

export const defaultAddress: Address = {
  view: "clusters",
  id: null,
  find: "",
  labels: [],
  range: 365,
  order: "urgency",
  ends: null,
  open: null,
  cluster: null,
  user: null,
  lang: null,
};

/** Parses the navigation state from a URL. Invalid values are ignored. */
export function parseNavigationUrl(url: URL): Address {
  const [name, id] = stripPrefix(url.pathname)
    .split("/")
    .filter((part) => part !== "");
  const words = url.searchParams;
  const lang = words.get("lang");
  const ends = words.get("ends");
  return {
    view: views.find((view) => view === name) ?? "clusters",
    id: id === undefined ? null : decoded(id),
    find: words.get("find") ?? "",
    labels: words.getAll("label"),
    range: ranges.find((range) => String(range) === words.get("range")) ?? defaultAddress.range,
    order: words.get("order") === "name" ? "name" : "urgency",
    ends: ends !== null && parseDateRange(ends) !== null ? ends : null,
    open: words.get("open"),
    cluster: words.get("cluster"),
    user: words.get("user"),
    lang: lang === "en" || lang === "zh" ? lang : null,
  };
}

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

export function formatHref(address: Address): string {
  const { view, id } = address;
  const path = id === null ? (view === "clusters" ? "/" : `/${view}`) : `/${view}/${encodeURIComponent(id)}`;
  const words = new URLSearchParams();
  if (address.find !== "") words.set("find", address.find);
  for (const label of address.labels) words.append("label", label);
  if (address.range !== defaultAddress.range) words.set("range", String(address.range));
  if (address.order !== defaultAddress.order) words.set("order", address.order);
  for (const name of ["ends", "open", "cluster", "user", "lang"] as const) {
    const value = address[name];
    if (value !== null) words.set(name, value);
  }
  const query = words.toString();
  return prefix + (query === "" ? path : `${path}?${query}`);
}

/** Splits an `ends` filter into its two dates, such as `2027-02-01`. Returns null if it is malformed. */
export function parseDateRange(ends: string): readonly [from: string, to: string] | null {
  const [, from, to] = /^(\d{4}-\d\d-\d\d)\.\.(\d{4}-\d\d-\d\d)$/.exec(ends) ?? [];
  return from === undefined || to === undefined ? null : [from, to];
}
