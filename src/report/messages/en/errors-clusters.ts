// English: errors in cluster.yaml and in connecting to its nodes.
import type { ConfigProblem, ConfigProblemCode } from "../../../core/model/cluster.ts";
import type { Worded } from "../../display-data.ts";
import type { ErrorMessages } from "../types.ts";

const faults: { readonly [C in ConfigProblemCode]: (fault: Worded<ConfigProblem>) => string } = {
  "not-yaml": ({ detail }) => `not valid YAML: ${detail}`,
  "several-documents": () => "a second document begins here; a file has one",
  "unknown-key": ({ detail }) => `is no key that is known here: ${detail}`,
  missing: () => "is missing",
  empty: () => "is empty",
  "not-text": () => "is not text",
  "not-a-list": () => "is not a list",
  "not-a-mapping": () => "is not a mapping of keys to values",
  "not-a-boolean": () => "is neither true nor false",
  "not-of-form": ({ value, detail }) => `${value} is not written as ${detail}`,
  "not-one-of": ({ value, detail }) => `${value} is none of ${detail}`,
  "not-a-name": ({ value }) => `${value} is no name: letters, digits, dots, dashes and underscores`,
  "not-a-host": ({ value }) => `${value} is neither a host name nor an address`,
  "not-a-port": ({ value }) => `${value} is no port: 1 to 65535`,
  "not-a-user": ({ value }) => `${value} is no user name`,
  "not-a-jump": ({ value }) => `${value} is no jump host: [USER@]HOST[:PORT], several with commas`,
  "not-a-path": ({ value }) => `${value} is no path`,
  "not-a-hash": () => `is no bcrypt hash; htpasswd -nBC 10 NAME makes one`,
  "not-a-duration": ({ value }) => `${value} is no duration: 100ms, 5s, 1m`,
  "not-a-number": ({ value }) => `${value} is no whole number above 0`,
  "not-true": () => "can only be true; leave it out where the node is not this machine",
  "several-reaches": ({ value }) => `is to be reached in more ways than one: ${value}`,
  duplicate: ({ value, detail }) => `${value} is that of another node already (line ${detail})`,
  "second-local": ({ value }) => `${value} cannot be this machine too: only one node is local`,
};

export function faultLine(fault: Worded<ConfigProblem>): string {
  const where = fault.at === "" ? "" : `${fault.at} `;
  return `  line ${fault.line}: ${where}${faults[fault.fault](fault)}`;
}

export const errorsClusters = {
  "cluster-invalid": (p) => [`${p.path} does not describe a cluster:`, ...p.faults.map(faultLine)].join("\n"),
  "reach-unsupported": (p) => `node ${p.node} is reached by ${p.reach}, and this command cannot go that way`,
  "node-is-another": (p) => `what was reached as node ${p.node} says that it is ${p.found}`,
  "profiles-differ": (p) =>
    `the nodes of cluster ${p.cluster} look like different distributions: ${p.profiles.join("; ")}`,
  "file-exists": (p) => `${p.path} exists already and is not overwritten`,
} satisfies Partial<ErrorMessages>;
