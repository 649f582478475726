// The web config file: the format of Prometheus' exporter-toolkit (see its page "Web configuration"), and which user may do what.
import type { ConfigProblem } from "../../core/model/cluster.ts";
import { AppError } from "../../core/model/errors.ts";
import { child, toInteger, type YamlMap } from "../../core/kubeconfig/yaml-tree.ts";
import { readRoot } from "../../core/profile/cluster-file.ts";
import {
  type ClusterReader,
  clusterReader,
  directoryOfPath,
  keyAt,
} from "../../core/profile/cluster-reader.ts";
import type { Role } from "../views.ts";

/** PEM text of the file itself, or where it lies. */
export type PemSource = { readonly text: string } | { readonly path: string };

export interface WebTls {
  readonly certificate: PemSource;
  readonly key: PemSource;
  /** Null: certificates of clients are not asked for. */
  readonly clientAuthority: PemSource | null;
  readonly minVersion: "TLSv1.2" | "TLSv1.3";
}

export interface WebUser {
  readonly name: string;
  /** Of bcrypt. */
  readonly hash: string;
  readonly role: Role;
}

export interface RequestRate {
  readonly intervalMs: number;
  readonly burst: number;
}

export interface WebConfig {
  readonly path: string;
  readonly tls: WebTls | null;
  readonly users: readonly WebUser[];
  /** Empty when it is not set. */
  readonly strictTransport: string;
  readonly rate: RequestRate | null;
}

const roles: readonly Role[] = ["viewer", "approver", "admin"];
const tlsKeys = [
  "cert_file",
  "key_file",
  "cert",
  "key",
  "client_auth_type",
  "client_ca_file",
  "client_ca",
  "min_version",
];

/** @throws AppError `settings-invalid` with every fault and its line */
export function parseWebConfig(text: string, path: string): WebConfig {
  const faults: ConfigProblem[] = [];
  const reader = clusterReader(text, directoryOfPath(path), faults);
  const root = readRoot(text, reader);
  const config = root === null ? null : { path, ...readWeb(root, reader) };
  if (faults.length > 0 || config === null)
    throw new AppError("settings-invalid", {
      path,
      of: "web",
      faults: faults.toSorted((a, b) => a.line - b.line),
    });
  return config;
}

function readWeb(root: YamlMap, reader: ClusterReader): Omit<WebConfig, "path"> {
  reader.known(root, "", [
    "tls_server_config",
    "http_server_config",
    "basic_auth_users",
    "rate_limit",
    "perennial_roles",
  ]);
  const http = reader.mapAt(root, "http_server_config", "");
  // `http2` is taken as it is; the server speaks HTTP/1.1.
  if (http) reader.known(http, "http_server_config", ["http2", "headers"]);
  const headers = http && reader.mapAt(http, "headers", "http_server_config");
  const at = "http_server_config.headers";
  // The others are set by the daemon, as strict as its page allows.
  if (headers) reader.known(headers, at, ["Strict-Transport-Security"]);
  return {
    tls: readTls(root, reader),
    users: readUsers(root, reader),
    strictTransport: (headers && reader.text(headers, "Strict-Transport-Security", at)) ?? "",
    rate: readRate(root, reader),
  };
}

function readTls(root: YamlMap, reader: ClusterReader): WebTls | null {
  const at = "tls_server_config";
  const map = reader.mapAt(root, at, "");
  if (map === null) return null;
  reader.known(map, at, tlsKeys);
  const source = (key: string): PemSource | null => {
    const inline = reader.text(map, key, at);
    if (inline !== null) return { text: inline };
    const path = reader.path(map, `${key}_file`, at);
    return path === null ? null : { path };
  };
  const needed = (key: string): PemSource => {
    const found = source(key);
    if (found === null) reader.fault(map, keyAt(at, `${key}_file`), "missing");
    return found ?? { text: "" };
  };
  const kinds = ["NoClientCert", "RequireAndVerifyClientCert"];
  const asks = reader.oneOf(map, "client_auth_type", at, kinds) === "RequireAndVerifyClientCert";
  const minVersion =
    reader.oneOf(map, "min_version", at, ["TLS12", "TLS13"]) === "TLS13" ? "TLSv1.3" : "TLSv1.2";
  return {
    certificate: needed("cert"),
    key: needed("key"),
    clientAuthority: asks ? needed("client_ca") : null,
    minVersion,
  };
}

function readUsers(root: YamlMap, reader: ClusterReader): readonly WebUser[] {
  const at = "basic_auth_users";
  const map = reader.mapAt(root, at, "");
  const names = map === null ? [] : [...map.entries.keys()];
  const given = reader.mapAt(root, "perennial_roles", "");
  // Somebody who thinks that a user has a role has to hear that there is no such user.
  if (given) reader.known(given, "perennial_roles", names);
  if (map === null) return [];
  return names.flatMap((name) => {
    const hash = reader.text(map, name, at, { required: true });
    if (hash === null) return [];
    if (!/^\$2[aby]\$(?:0[4-9]|1\d|2\d)\$[./A-Za-z0-9]{53}$/.test(hash))
      reader.fault(map.entries.get(name) ?? map, keyAt(at, name), "not-a-hash");
    const role = given && reader.oneOf(given, name, "perennial_roles", roles);
    return [{ name, hash, role: roles.find((known) => known === role) ?? "viewer" }];
  });
}

function readRate(root: YamlMap, reader: ClusterReader): RequestRate | null {
  const at = "rate_limit";
  const map = reader.mapAt(root, at, "");
  if (map === null) return null;
  reader.known(map, at, ["interval", "burst"]);
  const fits = (text: string): boolean => /^\d{1,6}(?:ms|s|m)$/.test(text);
  const interval = reader.matching(map, "interval", at, { fits, fault: "not-a-duration" }) ?? "0s";
  const units: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000 };
  const node = child(map, "burst");
  const burst = node === undefined ? 1 : (toInteger(node) ?? 0);
  if (node !== undefined && burst < 1)
    reader.fault(node, keyAt(at, "burst"), "not-a-number", {
      value: node.kind === "scalar" ? node.text : "",
    });
  return { intervalMs: Number.parseInt(interval, 10) * (units[interval.replace(/^\d+/, "")] ?? 0), burst };
}
