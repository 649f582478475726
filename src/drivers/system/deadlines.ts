// The table of the deadlines within which a peer on the network must respond.
import { AppError } from "../../core/model/errors.ts";
import { foreignText } from "../../core/model/reason.ts";

const defaultsMs = {
  /** One TLS or health probe of a listener. */
  probe: 3000,
  /** A probe of a process whose certificates have all expired. It is expected to hang, and is restarted in any case. */
  expiredProbe: 500,
  /** `expiredProbe` on another machine, which adds round trips. */
  remoteExpiredProbe: 1500,
  /** Connecting through another host. The deadline of a probe starts afterwards. */
  dial: 15_000,
  /** A TLS handshake that only reads the server's certificates. */
  handshake: 5000,
  /** A request that tests a client certificate, including the connection through SSH. */
  clientAuth: 15_000,
  peerClock: 2000,
  /** The clock of a listener or proxy on this machine, which either responds immediately or hangs. */
  localClock: 600,

  etcdRequest: 5000,
  etcdSnapshot: 30_000,
  /** Searching etcd's database files for Node objects. Through SSH, each page takes a round trip. */
  etcdDatabase: 120_000,
  containerRuntime: 20_000,
  /** A connection or a statement. It is shorter than the 50 s for which InnoDB waits for a lock by default. */
  sql: 20_000,
  /** A command that removes or adds a backend. It may wait for connections to drain, which takes 300 s on AWS. */
  loadBalancerCommand: 600_000,
  oidc: 15_000,
  /** A credential plugin, while the operator types a password or follows a login URL. */
  credentialPlugin: 300_000,
  unattendedCredentialPlugin: 60_000,

  sshConnect: 10_000,
  /** The whole login, until the shell responds. */
  sshLogin: 30_000,
  sshControl: 3000,
  sshForward: 10_000,

  apiRequest: 10_000,
  /** Checking that an API server is ready, before the next one is tried. */
  apiReady: 3000,
  /** A request that a command can do without, such as releasing a lease. */
  apiOptional: 3000,
  /** All requests that check whether the API accepts writes. */
  apiWriteCheck: 10_000,
  /** A write that calls an admission webhook, which may take 30 s. */
  apiAdmission: 35_000,
  /** One page of a search for copies of certificates. */
  apiSearchPage: 60_000,
  /** One page of the objects that an in-cluster check reads. */
  apiCheckPage: 30_000,
  /** One page of custom resources, and the pages of all of them. A conversion webhook that is down makes a list hang. */
  customPage: 5000,
  allCustomPages: 20_000,
  /** One request that makes the API server call a backend, and all such requests. */
  backendCall: 8000,
  allBackendCalls: 20_000,
  allPodProbes: 30_000,

  /** The silence after which a command prints what it is waiting for. */
  waitNotice: 5000,
} as const;

export type DeadlineName = keyof typeof defaultsMs;

/**
 * Returns a deadline in milliseconds. Tests change the table with `PERENNIAL_DEADLINES=NAME=MS,...`, which child processes inherit.
 * The name `min` lengthens every shorter deadline that is not listed.
 * @throws AppError `value-invalid`
 */
export function getDeadlineMs(name: DeadlineName, environment = process.env): number {
  const text = environment["PERENNIAL_DEADLINES"];
  if (!text) return defaultsMs[name];
  const overrides = new Map(text.split(",").map(parseOverride));
  return overrides.get(name) ?? Math.max(defaultsMs[name], overrides.get("min") ?? 0);
}

function parseOverride(value: string): readonly [string, number] {
  const [, name = "", ms] = /^(\w+)=(\d{1,9})$/.exec(value) ?? [];
  if (name === "min" || Object.hasOwn(defaultsMs, name)) return [name, Number(ms)];
  throw new AppError("value-invalid", {
    what: foreignText("PERENNIAL_DEADLINES"),
    value,
    expected: foreignText("NAME=MS"),
  });
}
