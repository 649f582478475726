// What renews the certificates of a node where this tool does not: a distribution's own way, as data. The sentences are made in `report`.

export interface Owner {
  /** The profile's id: `k3s`. */
  readonly id: string;
  /** As people call it. */
  readonly title: string;
  /** When it does so by itself; `on-command`: only when told to, `by-hand`: it has no command at all. */
  readonly renews: "at-start" | "while-running" | "with-upgrade" | "on-command" | "by-hand";
  /** `at-start`: only what ends within so many days. */
  readonly withinDays?: number | undefined;
  /** The systemd unit that runs the distribution. `diagnose` reads its journal. */
  readonly unit?: string | undefined;
  /** Where additional names of the API server are configured. The first way applies them. */
  readonly names?: { readonly file: string; readonly setting: string } | undefined;
  /** A directory with the certificates of a server that is no longer set up on this agent. They are not read. */
  readonly leftover?: string | undefined;
  /** Most useful first. */
  readonly ways: readonly OwnerWay[];
  readonly order?: "servers-first" | "one-at-a-time" | undefined;
  /** What its way leaves as it was: files, or `Secret NAMESPACE/NAME`. */
  readonly stale: readonly string[];
}

export interface OwnerWay {
  /**
   * `all`: everything that ends; `sooner`: also what does not end yet; `serving`: the API server's certificate alone; `after-outage`: where the
   * cluster was off for too long; `kubeconfig`: a new one for people; `new-authority`: a new CA, and everything below it;
   * `rotate-authority`: new CAs that the old ones cross-sign; `regenerate-authority`: the step of a manual CA replacement that creates the CA;
   * `rejoin`: a node gets certificates only when it joins the cluster; `api-down`: replaces the others once an expired certificate has stopped the API.
   */
  readonly for:
    | "all"
    | "sooner"
    | "serving"
    | "after-outage"
    | "kubeconfig"
    | "new-authority"
    | "rotate-authority"
    | "regenerate-authority"
    | "rejoin"
    | "api-down";
  /** `node`: typed on this node; `admin`: where its own command line tool is set up; a path: on the machine that has that file. */
  readonly on: string;
  /** Commands in their order; for `by-hand` the pages of its guide. */
  readonly run: readonly string[];
}

export function replacesAuthority(way: OwnerWay): boolean {
  return way.for === "new-authority" || way.for === "rotate-authority" || way.for === "regenerate-authority";
}
