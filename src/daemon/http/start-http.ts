// Starts the daemon's HTTP server, with TLS and authentication if the web config file has them.
import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { createServer as createSecureServer, type Server as SecureServer } from "node:https";
import type { AddressInfo } from "node:net";
import { getRequestListener } from "@hono/node-server";
import { readValue } from "../../core/formats/read-value.ts";
import { type HostPort, tryParseHostPort } from "../../core/formats/typed-values.ts";
import { urlHost } from "../../core/model/cluster/live.ts";
import { AppError } from "../../core/model/errors.ts";
import { makeReason } from "../../core/model/reason.ts";
import { machineClock, repeat } from "../clock.ts";
import { errorFields, type Log } from "../log.ts";
import type { RoleCheck } from "../policy/revocation.ts";
import type { Service } from "../service.ts";
import type { FleetStore } from "../store/fleet-store.ts";
import { createAccess } from "./access.ts";
import { type AppParts, createApp } from "./app.ts";
import { startEvents } from "./events.ts";
import { createRoleCheck } from "./identity.ts";
import { readPage } from "./page.ts";
import { identifyClient, parseProxySettings } from "./proxy.ts";
import { assertProtected, watchWebSettings, type WebSettings } from "./web-settings.ts";

export interface HttpOptions {
  /** Such as `127.0.0.1:9793` or `[::1]:0`. Port 0 selects a free port. */
  readonly listen: string;
  /** The path of the web config file. Without one, only this machine can use the server. */
  readonly webConfig: string | null;
  /** The directory of the dashboard's files. */
  readonly page: string;
  /** The account that runs the daemon. Without users, every request acts in its name. */
  readonly localUser: string;
  readonly externalUrl?: string | null;
  /** The networks of the trusted reverse proxies, in CIDR notation. */
  readonly trustedProxies?: readonly string[];
  readonly log: Log;
}

export interface RunningHttp {
  /** Such as `http://127.0.0.1:9793`. */
  readonly url: string;
  /** Reloads the web config file, sessions and tokens, which otherwise happens every few seconds. */
  readonly refresh: () => Promise<void>;
  readonly close: () => Promise<void>;
}

type AnyServer = Server | SecureServer;

const timeouts = { requestTimeout: 30_000, headersTimeout: 30_000 };
const maxConnections = 1_024;
const refreshCredentialsMs = 2_000;

/**
 * Starts the server. `startService` is called only when the options are valid and the port is open, so that a daemon that cannot
 * serve never writes to the database. Sessions and tokens are kept in the database of the service's store.
 */
export async function startHttp<S extends Service & { readonly store: FleetStore }>(
  startService: (hasRole: RoleCheck) => Promise<S>,
  options: HttpOptions,
): Promise<RunningHttp & { readonly service: S }> {
  const { listen, webConfig, localUser, log } = options;
  const { host, port } = splitAddress(listen);
  const proxy = parseProxySettings(options.externalUrl ?? null, options.trustedProxies ?? []);
  if (webConfig === null) assertProtected({ host, proxy }, null);
  const watched =
    webConfig === null
      ? null
      : await watchWebSettings(webConfig, {
          exposure: { host, proxy },
          onError: (error) => log("error", "web-config", errorFields(error)),
          onChange: ({ secure }) => {
            if (secure && "setSecureContext" in server) server.setSecureContext(secure);
          },
        });
  const page = readPage(options.page, proxy.prefix);
  const settings = (): WebSettings | null => watched?.current() ?? null;
  const server = createHttpServer(settings());
  try {
    await once(server.listen({ host, port }), "listening");
  } catch (error) {
    watched?.close();
    const cause = (error as NodeJS.ErrnoException).code ?? "";
    throw new AppError("listen-failed", { address: listen, cause }, { cause: error });
  }
  // Without a listener, a failure to accept a connection would end the process.
  server.on("error", (error) => log("error", "task-failed", { task: "accept", ...errorFields(error) }));
  const config = () => settings()?.config ?? null;
  const starting = startService(createRoleCheck(config)).then((service) => {
    const access = createAccess({ config, store: service.store, localUser, now: Date.now });
    const parts = { service, access, events: startEvents(service), page, proxy, settings, log };
    return { ...parts, handle: createListener(parts) };
  });
  server.on("request", (incoming: IncomingMessage, outgoing: ServerResponse) => {
    starting
      .then(({ handle }) => handle(incoming, outgoing))
      .catch((error: unknown) => {
        log("error", "request", errorFields(error));
        outgoing.destroy();
      });
  });
  const stopListening = (): Promise<void> => {
    watched?.close();
    return closeServer(server);
  };
  const { service, access, events } = await starting.catch(async (error: unknown) => {
    await stopListening();
    throw error;
  });
  const stopRefreshing = repeat(machineClock, refreshCredentialsMs, access.refresh);
  return {
    service,
    url: `${"setSecureContext" in server ? "https" : "http"}://${urlHost(host)}:${(server.address() as AddressInfo).port}`,
    refresh: async () => {
      await Promise.all([watched?.refresh(), access.refresh()]);
    },
    close: async () => {
      events.close();
      await Promise.all([stopRefreshing(), stopListening()]);
    },
  };
}

function createListener(parts: AppParts): ReturnType<typeof getRequestListener> {
  const app = createApp(parts);
  return getRequestListener(
    (request, { incoming: { socket } }) => {
      const forwardedFor = request.headers.get("x-forwarded-for") ?? "";
      const connection = {
        peer: socket.remoteAddress ?? "",
        isEncrypted: "encrypted" in socket,
        forwardedFor,
      };
      return app.fetch(request, identifyClient(parts.proxy, connection));
    },
    { overrideGlobalObjects: false },
  );
}

function createHttpServer(settings: WebSettings | null): AnyServer {
  const requestCert = settings?.config.tls?.clientAuthority != null;
  const server = settings?.secure
    ? createSecureServer({ ...timeouts, ...settings.secure, requestCert, rejectUnauthorized: requestCert })
    : createServer(timeouts);
  server.maxConnections = maxConnections;
  return server;
}

async function closeServer(server: AnyServer): Promise<void> {
  if (!server.listening) return;
  const closed = once(server, "close");
  server.close();
  server.closeAllConnections();
  await closed;
}

/** Parses `HOST:PORT`. An IPv6 address must be in brackets. */
export function splitAddress(listen: string): HostPort {
  return readValue(makeReason("value-address"), listen, {
    parse: (text) => tryParseHostPort(text, 0),
    expected: makeReason("expect-host-port"),
  });
}
