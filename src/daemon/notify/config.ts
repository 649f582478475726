// Reads the file of `--notify`. Webhook URLs contain tokens, so they are stored in separate files.
import { readFileSync } from "node:fs";
import * as v from "valibot";
import { readSecretSetting } from "../../app/target/cluster-files.ts";
import { readConfigFile } from "../../app/target/config-file.ts";
import {
  filePath,
  labelSelector,
  mapping,
  nonEmptyList,
  oneOf,
  text,
} from "../../core/config/config-schema.ts";
import { resolveConfigPath, resolveOptionalPath } from "../../core/config/config-values.ts";
import { type DataProblem, findDuplicates, valueAt } from "../../core/config/data-problem.ts";
import { parseConfig } from "../../core/config/parse-config.ts";
import type { LabelSelector } from "../../core/model/cluster/labels.ts";
import { AppError } from "../../core/model/errors.ts";
import { foreignText } from "../../core/model/reason.ts";
import { hideMissingPath } from "../../core/model/secret-path.ts";
import { arrayOrEmpty } from "../../core/model/untrusted-json.ts";
import type { Language } from "../../report/language.ts";
import { type Severity, severities } from "./message.ts";

const kinds = ["alertmanager", "dingtalk", "wecom", "feishu", "slack"] as const;

const notifyFile = mapping({
  receivers: nonEmptyList(
    mapping({
      name: v.optional(text),
      kind: oneOf(kinds),
      url_file: filePath,
      secret_file: v.optional(filePath),
      ca_file: v.optional(filePath),
      lang: v.optional(oneOf(["en", "zh"])),
      selector: v.optional(labelSelector),
      min_severity: v.optional(oneOf(severities)),
    }),
  ),
  page: v.optional(text),
});

export interface Receiver {
  /** Identifies the receiver's messages in the database, across restarts and replicas. */
  readonly name: string;
  readonly kind: (typeof kinds)[number];
  readonly urlFile: string;
  /** The file with the key that signs messages (DingTalk, Feishu); null for none. */
  readonly secretFile: string | null;
  /** The file with the CA certificates to trust instead of the public ones; null for none. */
  readonly caFile: string | null;
  readonly lang: Language;
  readonly selector: LabelSelector;
  readonly minSeverity: Severity;
}

export interface NotifyConfig {
  readonly receivers: readonly Receiver[];
  /** The URL of the dashboard, without a trailing slash; empty if messages have no links. */
  readonly page: string;
}

export interface Endpoint {
  readonly url: string;
  /** Empty if messages are not signed. */
  readonly secret: string;
  readonly ca: Buffer | undefined;
}

/**
 * Reads the configuration, and checks that the files it names are usable.
 * @param defaultPage the URL of the dashboard if the file has no `page`
 * @throws AppError `input-unreadable`, `settings-invalid`, `secret-open`
 */
export async function readNotifyConfig(path: string, defaultPage = ""): Promise<NotifyConfig> {
  const source = await readConfigFile(path).catch((error: unknown) => {
    // The URL of a webhook is a secret.
    throw path.includes("://")
      ? hideMissingPath(error, { setting: "--notify", contains: "settings" })
      : error;
  });
  const { receivers, page } = parseNotifyConfig(source, path);
  receivers.forEach(readEndpoint);
  return { receivers, page: page === "" ? defaultPage.replace(/\/+$/, "") : page };
}

/** Reads a receiver's files. It is called for each request, so that they can be replaced while the daemon runs. */
export function readEndpoint({ kind, urlFile, secretFile, caFile }: Receiver): Endpoint {
  return {
    url: readSecretSetting(urlFile, { setting: `url_file (${kind})`, contains: "url" }).trim(),
    secret:
      secretFile === null
        ? ""
        : readSecretSetting(secretFile, { setting: `secret_file (${kind})`, contains: "secret" }).trim(),
    ca: caFile === null ? undefined : readCaFile(caFile),
  };
}

function readCaFile(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    const reason = error instanceof Error && "code" in error ? String(error.code) : "";
    throw new AppError("input-unreadable", { path, reason: foreignText(reason) }, { cause: error });
  }
}

/** @throws AppError `settings-invalid` with every problem and its line */
export function parseNotifyConfig(source: string | null, path: string): NotifyConfig {
  const result = parseConfig(source, { schema: () => notifyFile, rules: findDuplicateNames });
  if ("faults" in result)
    throw new AppError("settings-invalid", { path, of: "notify", faults: result.faults });
  const { receivers, page = "" } = result.value;
  const taken = new Set(receivers.map(({ name }) => name));
  const chooseName = (base: string): string => {
    let name = base;
    for (let number = 2; taken.has(name); number += 1) name = `${base}#${number}`;
    taken.add(name);
    return name;
  };
  return {
    receivers: receivers.map((receiver) => ({
      name: receiver.name ?? chooseName(`${receiver.kind}:${receiver.url_file}`),
      kind: receiver.kind,
      urlFile: resolveConfigPath(path, receiver.url_file),
      secretFile: resolveOptionalPath(path, receiver.secret_file),
      caFile: resolveOptionalPath(path, receiver.ca_file),
      lang: receiver.lang ?? "zh",
      selector: receiver.selector ?? [],
      minSeverity: receiver.min_severity ?? "info",
    })),
    page: page.replace(/\/+$/, ""),
  };
}

function findDuplicateNames(data: unknown): readonly DataProblem[] {
  return findDuplicates(
    arrayOrEmpty(valueAt(data, "receivers")).map((receiver, index) => ({
      path: ["receivers", index, "name"],
      value: valueAt(receiver, "name"),
    })),
  );
}
