// Reads kubeadm's ClusterConfiguration, from a file of several documents or from the ConfigMap kube-system/kubeadm-config.
import { tryParseDuration } from "../model/duration.ts";
import { attempt, isAppError } from "../model/errors.ts";
import { parseYaml } from "./yaml-source.ts";
import { child, type YamlNode } from "./yaml-tree.ts";

/** Returns `certificateValidityPeriod` (v1beta4) in seconds, or null if the text sets no usable one. */
export function readValidityPeriod(text: string): number | null {
  const documents = attempt(() => parseYaml(text));
  if (isAppError(documents)) return null;
  const configuration = documents.find((document) => readField(document, "kind") === "ClusterConfiguration");
  const seconds = tryParseDuration(readField(configuration, "certificateValidityPeriod"));
  return seconds === 0 ? null : seconds;
}

function readField(document: YamlNode | undefined, key: string): string {
  const value = document?.kind === "map" ? child(document, key) : undefined;
  return value?.kind === "scalar" ? value.text : "";
}
