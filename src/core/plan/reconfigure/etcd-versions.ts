// The versions of etcd whose database file has an unreliable member list (etcd-io/etcd#20967). Pure.

/** Checks whether the file keeps a member's first peer URL. etcd 3.6 loads its members from that file. */
export function keepsOldPeerUrls(version: string): boolean {
  const patch = parsePatchOf35(version);
  return patch !== null && patch >= 1 && patch < 20;
}

/** Checks whether a learner in the file is still one. From 3.5.26 on, etcd corrects what earlier versions of 3.5 have left. */
export function recordsPromotions(version: string): boolean {
  return (parsePatchOf35(version) ?? Infinity) >= 26;
}

function parsePatchOf35(version: string): number | null {
  const patch = /^3\.5\.(\d+)/.exec(version)?.[1];
  return patch === undefined ? null : Number(patch);
}
