// The routes that a browser visits during single sign-on. A failure leads back to the login page.
import type { Context } from "hono";
import { deleteCookie, getCookie, setCookie } from "hono/cookie";
import * as v from "valibot";
import { isAppError } from "../../../core/model/errors.ts";
import { errorFields, type Log } from "../../log.ts";
import { text } from "../../views/schemas/common.ts";
import type { Access } from "../access.ts";
import { finishOidcLogin, type OidcSettings, startOidcLogin } from "../oidc.ts";
import { refusal } from "../refusal.ts";
import { definePublicRoute, type Env, type Route } from "../route.ts";
import { generateSecret } from "../secrets.ts";
import { callbackPath } from "../web-settings.ts";

interface Dependencies {
  readonly access: Access;
  readonly oidc: () => OidcSettings | null;
  readonly prefix: string;
  readonly log: Log;
}

const redirect = { method: "GET", status: 302 } as const;
const loginQuery = v.object({ next: v.optional(text("The dashboard path to open after the login.")) });
const cookieName = "__Host-perennial-login";
/** With SameSite=Strict, the browser would not send the cookie when it returns from the provider. */
const cookieOptions = { path: "/", secure: true, httpOnly: true, sameSite: "Lax", maxAge: 600 } as const;

export function listSingleSignOnRoutes({ access, oidc, prefix, log }: Dependencies): readonly Route[] {
  const redirectTo = async (
    c: Context<Env>,
    findTarget: (settings: OidcSettings) => Promise<string>,
  ): Promise<Response> => {
    const settings = oidc();
    if (settings === null) throw refusal("not-there", c.req.path);
    try {
      return c.redirect(await findTarget(settings));
    } catch (error) {
      log("warn", "login-failed", { from: c.env.from, ...errorFields(error) });
      return c.redirect(`${prefix}/?login=${lacksRole(error) ? "no-role" : "failed"}`);
    }
  };
  return [
    definePublicRoute(
      { ...redirect, path: "/api/oidc/login", summary: "Start single sign-on", query: loginQuery },
      ({ c, query }) =>
        redirectTo(c, (settings) => {
          const [state, nonce, verifier] = [generateSecret(), generateSecret(), generateSecret()];
          setCookie(
            c,
            cookieName,
            [state, nonce, verifier, toLocalPath(query.next)].join(" "),
            cookieOptions,
          );
          return startOidcLogin(settings, { state, nonce, verifier });
        }),
    ),
    definePublicRoute({ ...redirect, path: callbackPath, summary: "Finish single sign-on" }, ({ c }) =>
      redirectTo(c, async (settings) => {
        const [state, nonce, verifier, next] = getCookie(c, cookieName)?.split(" ") ?? [];
        deleteCookie(c, cookieName, cookieOptions);
        if (!state || !nonce || !verifier)
          throw refusal("sso-failed", "the login cookie is missing or has expired");
        const { identity, areGroupsOmitted } = await finishOidcLogin(
          settings,
          { state, nonce, verifier },
          new URL(c.req.url).search,
        );
        const { principal, cookie } = await access.logIn(identity).catch((error: unknown) => {
          if (!areGroupsOmitted || !lacksRole(error)) throw error;
          throw refusal(
            "sso-failed",
            `the provider omitted the groups of ${identity.name}: make it send only the application's groups, or set groups_claim to roles`,
          );
        });
        log("info", "login", { user: principal.user, role: principal.role, from: c.env.from });
        c.header("Set-Cookie", cookie, { append: true });
        return prefix + toLocalPath(next);
      }),
    ),
  ];
}

function lacksRole(error: unknown): boolean {
  return isAppError(error, "request-refused") && error.params.fault === "no-role";
}

/** Replaces anything that could lead to another site with the overview's path. */
function toLocalPath(path = ""): string {
  return /^\/(?![/\\])[!-~]{0,1000}$/.test(path) ? path : "/";
}
