// The inputs that only a person can supply. Perennial may ask for one only if the tree is in the state that justifies it.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { keyPem } from "../../../src/lab/lab-issuer.ts";
import { selectNode } from "../judge/cluster.ts";
import type { Defect, Verdict } from "../judge/judge.ts";
import { isIssuedBy, parseCertificate } from "../judge/parse.ts";
import { type Authority, listAllLeaves } from "../layout.ts";
import { isLink, readText, writeText } from "../node-files.ts";
import { findSigner, type Site, toText } from "../site.ts";
import type { Action } from "./answers.ts";
import { hasToolFor } from "./distribution-tools.ts";

/** The content of the node's files before any was damaged. */
export type Backup = ReadonlyMap<string, string>;

/** A request of Perennial, and the state of all nodes. `backups` has the order of `sites`. */
export interface Request {
  readonly sites: readonly Site[];
  readonly verdict: Verdict;
  readonly backups: readonly Backup[];
  readonly action: Action;
}

/** The part of a request that concerns one node. */
interface Situation {
  readonly site: Site;
  readonly sites: readonly Site[];
  readonly verdict: Verdict;
  readonly backup: Backup;
  readonly action: Action;
}

interface Input {
  /** Returns the files for which the request is justified. */
  readonly needs: (situation: Situation) => readonly string[];
  /** Set if the case continues, with these files from the backup or their node, or with signed CSRs. Otherwise, it ends here. */
  readonly outcome?: "restored" | "copied" | "signed";
}

function listBroken({ verdict }: Situation, only?: Defect): readonly string[] {
  return [
    ...new Set(verdict.problems.flatMap(({ path, defect }) => ((only ?? defect) === defect ? path : []))),
  ];
}

/** Returns the files that identify the cluster, and that therefore cannot be generated again. */
function listSharedFiles({ layout: { authorities, serviceAccount } }: Site): readonly string[] {
  return [
    ...authorities.flatMap(({ certificate, key }) => [certificate, key ?? []].flat()),
    ...(serviceAccount ? [serviceAccount.privateKey] : []),
  ];
}

/** Checks whether more nodes have `content` than any other complete PEM file. */
function isMostCommon(content: string, copies: readonly string[]): boolean {
  const count = (text: string): number => copies.filter((one) => one === text).length;
  const rivals = copies.filter((one) => one !== content && one.includes("-----END"));
  return count(content) > Math.max(0, ...rivals.map(count));
}

/** Checks whether a shared file has lost its content, and neither the other nodes nor a component's kubeconfig show it. */
function isLost(path: string, { site, sites, backup, verdict }: Situation): boolean {
  const content = backup.get(path) ?? "";
  if (!listSharedFiles(site).includes(path) || readText(site.root, path) === content) return false;
  if (
    isMostCommon(
      content,
      sites.flatMap(({ root }) => readText(root, path) ?? []),
    )
  )
    return false;
  // An embedded CA is recognizable only by a certificate that it has signed.
  const authority = parseCertificate(content);
  const leaves = verdict.uses.flatMap(({ certificate }) => parseCertificate(certificate.text) ?? []);
  if (authority === null || !leaves.some((leaf) => isIssuedBy(leaf, authority))) return true;
  const embedded = Buffer.from(content).toString("base64");
  return !site.layout.leaves.some(
    ({ name, kubeconfig }) =>
      kubeconfig && !name.includes("admin") && readText(site.root, kubeconfig.path)?.includes(embedded),
  );
}

function listLost(situation: Situation, named: unknown): readonly string[] {
  const paths = [named].flat().map((path) => String(path).replace(situation.site.root, ""));
  // If a CA's certificate and key do not match, the files may not show which of them is wrong.
  const isOfLostPair = (path: string): boolean =>
    situation.site.layout.authorities
      .map(({ certificate, key = "" }) => [certificate, key])
      .some(
        (pair) =>
          pair.includes(path) &&
          pair.every((one) => paths.includes(one)) &&
          pair.some((one) => isLost(one, situation)),
      );
  return paths.every((path) => isLost(path, situation) || isOfLostPair(path)) ? paths : [];
}

/** Returns the named files that are wrong on the node, unless most nodes have both files of such a pair right. */
function listDisputed(situation: Situation): readonly string[] {
  const { site, sites, backup } = situation;
  const wrong = listReplaced(situation);
  const isEvident = (path: string): boolean =>
    isMostCommon(
      backup.get(path) ?? "",
      sites.flatMap(({ root }) => readText(root, path) ?? []),
    );
  const { authorities, serviceAccount } = site.layout;
  const pairs = [
    ...authorities.map(({ certificate, key }) => [certificate, key ?? certificate]),
    Object.values<string>(serviceAccount ?? {}),
  ];
  return pairs.some((pair) => pair.some((path) => wrong.includes(path)) && pair.every(isEvident))
    ? []
    : wrong;
}

/** Returns the CAs of a node whose key none of `sites` has. */
function listKeyless({ site, sites }: Pick<Situation, "site" | "sites">): readonly Authority[] {
  const held = sites.flatMap(({ root, layout }) =>
    layout.authorities.filter(({ key }) => key !== undefined && readText(root, key) !== null),
  );
  return site.layout.authorities.filter(({ name }) => !held.some((one) => one.name === name));
}

/** Returns the broken leaves whose CA has no key on any node. */
function listUnsignable(situation: Situation): readonly string[] {
  const { layout } = situation.site;
  const broken = listBroken(situation);
  const keyless = listKeyless(situation);
  return listAllLeaves(layout)
    .filter(({ authority }) => keyless.some(({ name }) => name === authority))
    .flatMap(({ certificate, key, kubeconfig }) => [
      certificate,
      key,
      kubeconfig?.path ?? "",
      ...(kubeconfig?.copies ?? []),
    ])
    .filter((path) => broken.includes(path));
}

function isWorkerAlone({ sites }: Situation): boolean {
  return sites.every(({ layout }) => layout.isWorker);
}

function listLostOnWorker(situation: Situation): readonly string[] {
  const { authorities } = situation.site.layout;
  return isWorkerAlone(situation)
    ? listLost(
        situation,
        authorities.map(({ certificate }) => certificate),
      )
    : [];
}

function listReplaced({ site, backup, action }: Situation): readonly string[] {
  return (action.params["files"] as readonly string[]).filter(
    (path) => readText(site.root, path) !== backup.get(path),
  );
}

function listKeysOfDueAuthorities(situation: Situation): readonly string[] {
  const due = new Set([...listBroken(situation, "expired"), ...listBroken(situation, "expiring")]);
  return listKeyless(situation).flatMap(({ certificate, key }) => (key && due.has(certificate) ? key : []));
}

function listLostLeaves(situation: Situation): readonly string[] {
  const { profile } = situation.site.layout;
  const leaves = listAllLeaves(situation.site.layout);
  const paths = situation.action.params["files"] as readonly string[];
  // Kubernetes prescribes only the names that start with `system:`, and kubeadm prescribes the others.
  const byHand = ["kubeadm", "tkestack"].includes(profile)
    ? []
    : leaves.filter(({ commonName }) => !commonName.startsWith("system:"));
  const unknown = new Set([...byHand.map(({ certificate }) => certificate), ...listUnsignable(situation)]);
  const unusable = new Set([...listBroken(situation, "unusable"), ...listBroken(situation, "is-ca")]);
  if (!paths.every((path) => unknown.has(path) && unusable.has(path))) return [];
  return [...paths, ...leaves.flatMap(({ certificate, key }) => (paths.includes(certificate) ? key : []))];
}

/** Returns the kubelet's serving certificate and its key, if either has one of the defects. */
function listKubeletPair(situation: Situation, defects: readonly Defect[]): readonly string[] {
  const pair = situation.site.layout.leaves.flatMap(({ name, certificate, key }) =>
    name === "kubelet-server" ? [certificate, key] : [],
  );
  return defects.some((defect) => listBroken(situation, defect).some((path) => pair.includes(path)))
    ? pair
    : [];
}

/** Returns the unlisted files that cannot be renewed from their content. If the action names one, the others are left out. */
function listUnknownFiles(situation: Situation): readonly string[] {
  const { leaves = [], anchors = {} } = situation.site.layout.unlisted ?? {};
  const named = situation.action.params["path"] as string | undefined;
  const broken = new Set(
    (["unusable", "wrong-issuer", "wrong-trust"] as const)
      .flatMap((defect) => listBroken(situation, defect))
      .filter((path) => named?.endsWith(path) ?? true),
  );
  return [...leaves.map(({ certificate, key }) => [certificate, key]), Object.values(anchors)]
    .filter((files) => files.some((path) => broken.has(path)))
    .flat();
}

const inputs: Readonly<Record<string, Input>> = {
  /** A CA certificate or a signing key of which the node has no copy. */
  "restore-lost-files": {
    needs: (one) =>
      one.action.params["isDisputed"] ? listDisputed(one) : listLost(one, one.action.params["files"]),
    outcome: "restored",
  },
  /** The same, for a CA certificate that was recreated under another name. */
  "restore-old-ca": { needs: (one) => listLost(one, one.action.params["path"]), outcome: "restored" },
  /** Whether a CA was replaced on purpose. If it is the original, the person continues with the next action. */
  "restore-replaced-files": { needs: listReplaced, outcome: "restored" },
  /** The key of a CA that has to be renewed. */
  "name-ca-key": { needs: listKeysOfDueAuthorities, outcome: "restored" },
  /** A lost certificate that was made by hand, or whose CA key is not on the node. */
  "restore-certificates": { needs: listLostLeaves, outcome: "restored" },
  /** The names and addresses of a kubelet, which no file has. */
  "reissue-for-node": { needs: (one) => listKubeletPair(one, ["wrong-name"]), outcome: "restored" },
  /** Whether a worker is entitled to the names in a certificate, if it has no valid pair that proves it. */
  "restore-worker-pair": {
    needs: (one) =>
      one.site.layout.isWorker
        ? [
            ...listKubeletPair(one, ["wrong-issuer", "wrong-key", "unusable", "is-ca"]),
            ...listUnknownFiles(one),
          ]
        : [],
  },
  /** Whether a user keeps access. The action's command then renews the certificate. */
  "renew-user": {
    needs: (one) => listBroken(one).filter((path) => path.endsWith("/.kube/config")),
    outcome: "signed",
  },
  /** The content of a damaged or foreign file whose purpose no configuration shows. */
  "replace-found-file": { needs: listUnknownFiles, outcome: "restored" },
  /** Whether a node without the CA's key may have another node's private key. */
  "update-installer-copy": {
    needs: (one) =>
      (one.site.layout.unlisted?.leaves ?? [])
        .filter(
          ({ owner, certificate }) =>
            owner === one.action.params["owner"] &&
            listUnsignable({ ...one, sites: [one.site] }).includes(certificate),
        )
        .flatMap(({ certificate, key }) => [certificate, key]),
    outcome: "copied",
  },
  /** The content of a manifest. */
  "correct-manifest": {
    needs: (one) =>
      Object.values(one.site.layout.components).filter(
        (path) => listBroken(one).includes(path) && readText(one.site.root, path) !== null,
      ),
    outcome: "restored",
  },
  /** The place to which the target of a symlink was moved. */
  "repoint-link": {
    needs: (one) =>
      listBroken(one).filter((path) => isLink(one.site.root, path) && readText(one.site.root, path) === null),
    outcome: "restored",
  },
  /** A signature of a CA whose key is not on the node. */
  "request-signing": { needs: listUnsignable, outcome: "signed" },
  /** Access to a control-plane node, for a worker. */
  "control-plane-node": { needs: (one) => (isWorkerAlone(one) ? listBroken(one) : []) },
  /** The same, or time, for a worker's certificate that is not valid yet. */
  "renew-worker-before-start-date": {
    needs: (one) => (isWorkerAlone(one) ? listBroken(one, "not-yet-valid") : []),
  },
  /** The same, to copy the CA certificate, or a pair that the installer gives to all nodes. */
  "copy-from-control-plane": {
    needs: (one) => [
      ...listLostOnWorker(one),
      ...listUnknownFiles(one).filter((path) => one.action.command?.includes(path)),
    ],
    outcome: "restored",
  },
  "copy-ca": { needs: listLostOnWorker, outcome: "restored" },
  /** Time, if a certificate is not valid yet and the key of its CA is not on the node. */
  "await-start-date": {
    needs: (one) => {
      const keyless = listKeyless(one).map(({ certificate }) => certificate);
      return listBroken(one, "not-yet-valid").filter((path) =>
        [...keyless, ...listUnsignable(one)].includes(path),
      );
    },
  },
  /** The decision which CSRs to approve, after OpenShift's certificates have expired. */
  "after-outage": {
    needs: (one) => (one.site.layout.profile === "openshift" ? listBroken(one, "expired") : []),
  },
  /** The vendor's procedure, for a file that no command of the distribution renews. */
  "owner-documentation": {
    needs: (one) =>
      one.site.layout.isReadOnly ? listBroken(one).filter((path) => !hasToolFor(one.site, path)) : [],
  },
};

/** Splits a request by node. In a cluster, an action names files as `NODE:PATH`. */
function listSituations({ sites, verdict, backups, action }: Request): readonly Situation[] {
  const named = action.params["files"] as readonly string[] | undefined;
  return sites.flatMap((site, index) => {
    const { node } = site.layout;
    const files = named?.map((file) => file.replace(`${node}:`, "")).filter((file) => file.startsWith("/"));
    if (files?.length === 0 || (action.runOn.node ?? node) !== node) return [];
    const own = { ...action, params: { ...action.params, files } };
    return { site, sites, verdict: selectNode(verdict, node), backup: backups[index]!, action: own };
  });
}

/** Returns the name of the input that an action asks for, or null. */
export function findInput(request: Request, next: readonly Action[]): string | null {
  const { action } = request;
  const { code, params, runOn } = action;
  // Waiting is optional if a command follows.
  if (code === "await-start-date" && action !== next.at(-1)) return null;
  if (code === "restore-replaced-files" && listSituations(request).flatMap(listReplaced).length === 0)
    return null;
  return [runOn.place, code, String(params["purpose"])].find((name) => name in inputs) ?? null;
}

/** Returns the node from which the person copies `paths`. If no control-plane node has usable ones, a backup replaces it. */
function findSource(
  input: string,
  { sites, verdict, action }: Request,
  paths: readonly string[],
): Site | undefined {
  if (inputs[input]?.outcome === "copied")
    return sites.find(({ layout }) => layout.node === action.params["owner"]);
  if (input !== "copy-from-control-plane") return undefined;
  return sites.find(
    ({ layout }) =>
      !layout.isWorker &&
      selectNode(verdict, layout.node).problems.every(
        ({ path, defect }) => !paths.includes(path) || defect.startsWith("expir"),
      ),
  );
}

export function supply(input: string, request: Request): "unjustified" | "supplied" | "waiting" {
  const { needs, outcome } = inputs[input]!;
  const needed = listSituations(request).flatMap((one) => needs(one).map((path) => ({ ...one, path })));
  if (needed.length === 0) return "unjustified";
  if (outcome === undefined) return "waiting";
  const source = findSource(
    input,
    request,
    needed.map(({ path }) => path),
  );
  for (const { site, backup, path } of outcome === "signed" ? [] : needed) {
    const text = source === undefined ? backup.get(path) : readText(source.root, path);
    rmSync(join(site.root, path), { force: true, recursive: true });
    writeText(site.root, path, text ?? "");
  }
  return "supplied";
}

/** Reads the files that the person can restore. */
export function takeBackup(site: Site): Backup {
  const { root, layout } = site;
  const paths = [
    ...listSharedFiles(site),
    ...(layout.serviceAccount ? [layout.serviceAccount.publicKey] : []),
    ...layout.authorities.flatMap(({ copies = [] }) => copies),
    ...Object.values(layout.components),
    ...Object.values(layout.unlisted?.anchors ?? {}),
    ...listAllLeaves(layout).flatMap(({ certificate, key, kubeconfig }) => [
      certificate,
      key,
      kubeconfig?.path ?? key,
    ]),
  ];
  // The owner of an external CA has its key.
  const external = listKeyless({ site, sites: [site] }).flatMap(({ name, key }) =>
    key ? [[key, toText(keyPem(findSigner(site, name)))] as const] : [],
  );
  return new Map([...paths.map((path) => [path, readText(root, path) ?? ""] as const), ...external]);
}
