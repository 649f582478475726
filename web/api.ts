// The HTTP client for the API of the daemon that serves the dashboard.
import type { Problem, Session } from "../src/daemon/views/documents.ts";
import { DaemonResponseError } from "./documents.ts";
import { prefix } from "./prefix.ts";

export interface Api {
  readonly get: (path: string) => Promise<unknown>;
  readonly send: (method: "POST" | "DELETE", path: string, body?: unknown) => Promise<unknown>;
  /** Creates a plan, which can take minutes in a large cluster. */
  readonly plan: (path: string, body?: unknown) => Promise<{ readonly id: string }>;
}

/**
 * Creates the client. `session` supplies the token for write requests. `onLoggedOut` is called when the session is no longer
 * valid.
 */
export function createApi(session: () => Session | null, onLoggedOut: () => void): Api {
  const request = async (path: string, init: RequestInit, timeoutMs = 30_000): Promise<unknown> => {
    const response = await fetch(`${prefix}/api/${path}`, {
      ...init,
      signal: AbortSignal.timeout(timeoutMs),
    });
    const text = await response.text();
    if (response.ok) return text === "" ? null : (JSON.parse(text) as unknown);
    if (response.status === 401 && path !== "session") onLoggedOut();
    const problem = tryParseProblem(text);
    // Without a body from the daemon, these statuses come from a proxy that cannot reach it.
    if (problem === null && response.status >= 502 && response.status <= 504)
      throw new TypeError(`status ${response.status}`);
    throw new DaemonResponseError(response.status, problem ?? { error: `HTTP ${response.status}`, hint: "" });
  };
  const toInit = (method: string, body: unknown): RequestInit => ({
    method,
    headers: {
      "content-type": "application/json",
      ...(session() ? { "x-csrf-token": session()?.csrf ?? "" } : {}),
    },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
  return {
    get: (path) => request(path, { headers: { accept: "application/json" } }),
    send: (method, path, body) => request(path, toInit(method, body)),
    plan: async (path, body) => (await request(path, toInit("POST", body), 12 * 60_000)) as { id: string },
  };
}

function tryParseProblem(text: string): Problem | null {
  try {
    const { error, hint, actions } = JSON.parse(text) as Partial<Problem>;
    if (typeof error === "string")
      return { error, hint: typeof hint === "string" ? hint : "", ...(actions && { actions }) };
  } catch {
    // The body did not come from the daemon. It may be a proxy's error page.
  }
  return null;
}
