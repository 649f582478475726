// Judges the nodes together. It remembers the healthy cluster, because a damaged file no longer shows where it belongs.
import type { X509Certificate } from "node:crypto";
import type { Tree } from "../layout.ts";
import { readText } from "../node-files.ts";
import { judge, type Verdict } from "./judge.ts";
import { parseCertificate, parsePublicKey } from "./parse.ts";
import { search } from "./search.ts";

function readAuthorities(trees: readonly Tree[]): readonly (readonly [string, X509Certificate])[] {
  return trees.flatMap(({ root, layout }) =>
    layout.authorities.flatMap(({ name, certificate }) => {
      const parsed = parseCertificate(readText(root, certificate));
      return parsed === null ? [] : [[name, parsed] as const];
    }),
  );
}

/** Searches the healthy trees, and returns the function that judges them, or copies of them, after a change. */
export function createJudge(healthy: readonly Tree[]): (trees: readonly Tree[]) => Verdict {
  const original = new Map(readAuthorities(healthy));
  const known = healthy.map(({ root }) => search(root, original, []));
  const [tokenKey] = healthy.flatMap(({ root, layout: { serviceAccount } }) =>
    serviceAccount ? (parsePublicKey(readText(root, serviceAccount.publicKey)) ?? []) : [],
  );
  // The only API server publishes its front proxy's CA itself, so no other node depends on that key.
  const hasTwins = healthy.filter(({ layout }) => layout.isWorker !== true).length > 1;
  const fixed = new Map([...original].filter(([name]) => hasTwins || name !== "front-proxy-ca"));
  return (trees) => {
    // A single node may adopt new keys. In a cluster, a repair must keep those that the other nodes and the pods trust.
    const shared = trees.length > 1 ? { authorities: fixed, tokenKey } : undefined;
    const authorities = new Map([...readAuthorities(trees), ...(shared?.authorities ?? [])]);
    const verdicts = trees.map(({ root, layout }, index) =>
      judge(root, layout, { shared, found: search(root, authorities, known[index]!) }),
    );
    return {
      passed: verdicts.flatMap(({ passed }) => passed),
      problems: verdicts.flatMap(({ problems }) => problems),
      uses: verdicts.flatMap(({ uses }) => uses),
    };
  };
}

export function selectNode({ passed, problems, uses }: Verdict, name: string): Verdict {
  const isOwn = ({ node }: { readonly node: string }): boolean => node === name;
  return { passed: passed.filter(isOwn), problems: problems.filter(isOwn), uses: uses.filter(isOwn) };
}
