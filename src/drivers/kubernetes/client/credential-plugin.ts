// Gets credentials from a kubeconfig's credential plugin (client.authentication.k8s.io, ExecCredential).
import { dirname, resolve } from "node:path";
import {
  type ClusterSettings,
  type CredentialPlugin,
  type EntryLocation,
  kubeconfigUnusable,
} from "../../../core/formats/cluster-access.ts";
import { foreignText, isSystemCode, makeReason } from "../../../core/model/reason.ts";
import {
  type Json,
  objectOrEmpty,
  stringOrEmpty,
  tryParseJsonBytes,
} from "../../../core/model/untrusted-json.ts";
import { track } from "../../system/activities.ts";
import type { Environment } from "./kube-source.ts";
import { readPem } from "./kubeconfig-files.ts";
import type { IssuedCredential } from "./login.ts";
import { runPluginProcess } from "./plugin-process.ts";
import type { Operator } from "./session.ts";

export interface PluginOptions {
  readonly plugin: CredentialPlugin;
  readonly place: EntryLocation;
  readonly cluster: ClusterSettings;
  readonly environment: Environment;
  readonly operator: Operator | null;
}

/** Runs the plugin. Errors include neither its standard output nor its arguments. @throws AppError `kubeconfig-unusable` */
export async function runCredentialPlugin(options: PluginOptions): Promise<IssuedCredential> {
  const { plugin, place } = options;
  const response = objectOrEmpty(tryParseJsonBytes(await run(options)));
  const status = objectOrEmpty(response["status"]);
  const credential = {
    ...optionalString("token", status["token"]),
    ...optionalString("certificate", status["clientCertificateData"]),
    ...optionalString("key", status["clientKeyData"]),
  };
  const isWhole = "certificate" in credential === "key" in credential && Object.keys(credential).length > 0;
  if (response["apiVersion"] !== plugin.apiVersion || !isWhole)
    throw kubeconfigUnusable(place, "plugin-answer", foreignText(plugin.command));
  const expiresAt = Date.parse(stringOrEmpty(status["expirationTimestamp"]));
  return { ...credential, expiresAt: Number.isNaN(expiresAt) ? Infinity : expiresAt };
}

function optionalString<K extends string>(key: K, value: unknown): { readonly [P in K]?: string } {
  const text = stringOrEmpty(value);
  return (text === "" ? {} : { [key]: text }) as { readonly [P in K]?: string };
}

async function run({ plugin, place, cluster, environment, operator }: PluginOptions): Promise<Buffer> {
  const { apiVersion, command, args, installHint, interactiveMode } = plugin;
  const interactive = interactiveMode !== "Never" && operator?.isInteractive() === true;
  if (interactiveMode === "Always" && !interactive)
    throw kubeconfigUnusable(place, "plugin-interactive", foreignText(command));
  const spec = { interactive, cluster: plugin.wantsCluster ? await describeCluster(cluster) : undefined };
  const info = JSON.stringify({ apiVersion, kind: "ExecCredential", spec });
  const result = await track({ kind: "credential-plugin", subject: command }, () =>
    runPluginProcess({
      // A bare name is searched in PATH. A path is relative to the kubeconfig's directory.
      program: command.includes("/") ? resolve(dirname(place.path), command) : command,
      args,
      env: { ...environment, ...plugin.env, KUBERNETES_EXEC_INFO: info },
      readsInput: interactive,
      operator,
    }),
  );
  if ("output" in result) return result.output;
  const cause =
    isSystemCode(result.failure, "ENOENT") && installHint ? foreignText(installHint) : result.failure;
  throw kubeconfigUnusable(place, "plugin-failed", makeReason("with-subject", { subject: command, cause }));
}

async function describeCluster(cluster: ClusterSettings): Promise<Json> {
  return {
    server: cluster.server,
    "tls-server-name": cluster.serverName,
    "insecure-skip-tls-verify": cluster.isUnverified || undefined,
    "certificate-authority-data": (await readPem(cluster.authority, cluster.place))?.toString("base64"),
    "proxy-url": cluster.proxyUrl,
    "disable-compression": cluster.disablesCompression || undefined,
    config: cluster.pluginConfig ?? null,
  };
}
