// Loads the credentials for a request: a client certificate, token or password, from a kubeconfig, its files, a plugin or an
// OpenID Connect provider. Files are reread for every request, because other programs rotate them.
import {
  type ClusterAccess,
  kubeconfigUnusable,
  type UserSettings,
} from "../../../core/formats/cluster-access.ts";
import { noReason } from "../../../core/model/reason.ts";
import { runCredentialPlugin } from "./credential-plugin.ts";
import type { Environment } from "./kube-source.ts";
import { readKubeconfigReference, readPem } from "./kubeconfig-files.ts";
import { cacheLogin, type IssuedCredential, type Login } from "./login.ts";
import { fetchIdToken } from "./oidc.ts";
import type { KubeSession } from "./session.ts";

export interface Identity {
  readonly cert?: string | Buffer | undefined;
  readonly key?: string | Buffer | undefined;
  readonly authorization?: string | undefined;
  /** Set if a login supplied the credentials. After this call, the next request logs in again. */
  readonly discard?: (() => void) | undefined;
}

/** Returns a function that loads the current credentials. It rejects with `kubeconfig-unusable`. */
export function openCredentials(
  access: ClusterAccess,
  environment: Environment,
  session: KubeSession | undefined,
): () => Promise<Identity> {
  const { user } = access;
  const login = openLogin(access, environment, session);
  return async () => {
    const [cert, key, token] = await Promise.all([
      readPem(user.certificate, user.place),
      readPem(user.key, user.place),
      tokenOf(user),
    ]);
    const issued = await login?.current();
    return {
      ...(cert && key ? { cert, key } : { cert: issued?.certificate, key: issued?.key }),
      authorization: authorizationOf(user, token ?? issued?.token),
      discard: issued && (() => login?.discard(issued)),
    };
  };
}

/** Returns null if the user's own credentials take precedence, as in client-go (plugin/pkg/client/auth). */
function openLogin(
  { cluster, user }: ClusterAccess,
  environment: Environment,
  session: KubeSession | undefined,
): Login | null {
  const { plugin, oidc, place } = user;
  const share = (logIn: () => Promise<IssuedCredential>): Login => {
    const id = JSON.stringify([place, cluster.place, plugin, oidc]);
    const login = session?.logins.get(id) ?? cacheLogin(logIn);
    session?.logins.set(id, login);
    return login;
  };
  if ((user.token ?? user.tokenFile ?? user.username) !== undefined) return null;
  if (oidc) return share(() => fetchIdToken(oidc, place, environment));
  if (!plugin || (user.certificate && user.key)) return null;
  const operator = session?.operator ?? null;
  return share(() => runCredentialPlugin({ plugin, place, cluster, environment, operator }));
}

function authorizationOf(
  { username, password = "", place }: UserSettings,
  token: string | undefined,
): string | undefined {
  if (token === undefined)
    return username === undefined
      ? undefined
      : `Basic ${Buffer.from(`${username}:${password}`).toString("base64")}`;
  if (/[^\t\x20-\x7e]/.test(token)) throw kubeconfigUnusable(place, "token-invalid", noReason);
  return `Bearer ${token}`;
}

/** Returns the token from `tokenFile`, falling back to the inline token if the file is unreadable or empty. */
async function tokenOf({ token, tokenFile, place }: UserSettings): Promise<string | undefined> {
  if (tokenFile === undefined) return token;
  try {
    return (await readKubeconfigReference(tokenFile, place)).toString("utf8").trim() || token;
  } catch (error) {
    if (token === undefined) throw error;
    return token;
  }
}
