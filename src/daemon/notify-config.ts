// The file that says whom the daemon tells of changes. Addresses have tokens in them, so they stand in files of their own.
import { readConfigFile, readSecretFile } from "../app/session/cluster-files.ts";
import type { ConfigProblem } from "../core/model/cluster.ts";
import { AppError } from "../core/model/errors.ts";
import type { YamlNode } from "../core/kubeconfig/yaml-tree.ts";
import { decodeTextFile } from "../core/policy/text-form.ts";
import { readRoot } from "../core/profile/cluster-file.ts";
import { type ClusterReader, clusterReader, directoryOfPath } from "../core/profile/cluster-reader.ts";
import type { Language } from "../report/language.ts";

const kinds = ["alertmanager", "dingtalk", "wecom", "feishu"] as const;

export interface Receiver {
  readonly kind: (typeof kinds)[number];
  /** File with the address. */
  readonly urlFile: string;
  /** File with the key that messages are signed with (DingTalk, Feishu); null for none. */
  readonly secretFile: string | null;
  readonly lang: Language;
}

export interface NotifyConfig {
  readonly receivers: readonly Receiver[];
  /** Where people open the page; empty for no link. */
  readonly page: string;
}

/** @throws AppError `input-unreadable`, `settings-invalid`, `secret-open` */
export async function readNotifyConfig(path: string): Promise<NotifyConfig> {
  const bytes = await readConfigFile(path);
  const config = parseNotifyConfig(decodeTextFile(bytes) ?? bytes.toString(), path);
  // Said at the start, and not on the day of the first message.
  config.receivers.forEach(secretsOf);
  return config;
}

/** Read for each message: they may be changed while the daemon runs. */
export function secretsOf({ urlFile, secretFile }: Receiver): {
  readonly url: string;
  readonly secret: string;
} {
  return {
    url: readSecretFile(urlFile).trim(),
    secret: secretFile === null ? "" : readSecretFile(secretFile).trim(),
  };
}

/** @throws AppError `settings-invalid` with every fault and its line */
export function parseNotifyConfig(text: string, path: string): NotifyConfig {
  const faults: ConfigProblem[] = [];
  const reader = clusterReader(text, directoryOfPath(path), faults);
  const root = readRoot(text, reader);
  if (root) reader.known(root, "", ["receivers", "page"]);
  const items = root ? reader.list(root, "receivers", "", { required: true }) : [];
  const receivers = items.flatMap((item, index) => readReceiver(item, `receivers[${index}]`, reader));
  const page = root ? reader.text(root, "page", "") : null;
  if (faults.length > 0)
    throw new AppError("settings-invalid", {
      path,
      of: "notify",
      faults: faults.toSorted((a, b) => a.line - b.line),
    });
  return { receivers, page: (page ?? "").replace(/\/+$/, "") };
}

function readReceiver(item: YamlNode, at: string, reader: ClusterReader): readonly Receiver[] {
  const map = reader.map(item, at);
  if (map === null) return [];
  reader.known(map, at, ["kind", "url_file", "secret_file", "lang"]);
  const kind = reader.oneOf(map, "kind", at, kinds, { required: true });
  const urlFile = reader.path(map, "url_file", at);
  if (urlFile === null) reader.fault(item, `${at}.url_file`, "missing");
  const secretFile = reader.path(map, "secret_file", at);
  const lang = reader.oneOf(map, "lang", at, ["en", "zh"]) === "en" ? "en" : "zh";
  const known = kinds.find((one) => one === kind);
  return known === undefined || urlFile === null ? [] : [{ kind: known, urlFile, secretFile, lang }];
}
