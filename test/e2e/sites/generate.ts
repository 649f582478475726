// Picks sites from a seed, so that every value of every option appears, and as many pairs of values as possible.
import { createPicker, type Picker } from "../../support/seeded-picker.ts";

/** ../cluster/README.md describes the values. */
export const siteOptions = {
  layout: ["kubeadm", "kubespray", "systemd"],
  masters: [1, 2, 3, 5],
  endpoint: ["haproxy", "kube-vip", "keepalived", "nginx", "dns", "none"],
  network: ["ipv4", "ipv6", "dual", "management"],
  access: ["root", "sudo", "jump"],
  host: ["names", "proxy", "chinese", "paths"],
  api: ["plain", "encrypted", "large", "ecdsa"],
  kubernetes: ["1.20", "1.24", "1.29", "1.34"],
} as const;

type Option = keyof typeof siteOptions;
export type Site = { readonly [Name in Option]: (typeof siteOptions)[Name][number] };

const options = Object.keys(siteOptions) as readonly Option[];
const improvementsPerSite = 1000;

export function isPossible({ layout, masters, endpoint, network, kubernetes }: Site): boolean {
  // Without an endpoint, kubeadm refuses a second control-plane node.
  if (endpoint === "none" && masters > 1) return false;
  // kube-vip is a static pod, and this layout has none.
  if (endpoint === "kube-vip" && layout === "systemd") return false;
  // Dual stack is an alpha feature in 1.20.
  return network !== "dual" || kubernetes !== "1.20";
}

export function listValues(site: Site): readonly string[] {
  return options.map((option) => `${option}=${site[option]}`);
}

export function listPairs(site: Site): readonly string[] {
  const values = listValues(site);
  return values.flatMap((first, index) => values.slice(index + 1).map((second) => `${first} ${second}`));
}

/** Starts with random sites, and keeps each random change that does not reduce the coverage. */
export function generateSites(seed: number, count: number): readonly Site[] {
  const pick = createPicker(seed);
  let sites = Array.from({ length: count }, () => pickSite(pick));
  const rate = createRater();
  let score = rate(sites);
  for (let attempt = 0; attempt < improvementsPerSite * count; attempt++) {
    const [first, second, option] = [pick(sites), pick(sites), pick(options)];
    // A swap moves a value without losing it.
    const value = first === second ? pick<Site[Option]>(siteOptions[option]) : second[option];
    const changed = sites.map((site) =>
      site === first
        ? withValue(site, option, value)
        : site === second
          ? withValue(site, option, first[option])
          : site,
    );
    const changedScore = changed.every(isPossible) ? rate(changed) : 0;
    if (changedScore >= score) [sites, score] = [changed, changedScore];
  }
  return sites;
}

function withValue(site: Site, option: Option, value: Site[Option]): Site {
  return { ...site, [option]: value };
}

function pickSite(pick: Picker): Site {
  const values = options.map((option) => [option, pick<Site[Option]>(siteOptions[option])]);
  const site = Object.fromEntries(values) as Site;
  return isPossible(site) ? site : pickSite(pick);
}

/** Returns a function that rates the coverage of sites. One more value outweighs any number of pairs. */
function createRater(): (sites: readonly Site[]) => number {
  const offsets = options.map(
    (_, index) => options.slice(0, index).flatMap((one) => [...siteOptions[one]]).length,
  );
  const size = Object.values(siteOptions).flat().length;
  return (sites) => {
    const seen = new Uint8Array(size * size);
    let score = 0;
    for (const site of sites) {
      const values = options.map(
        (one, index) => offsets[index]! + (siteOptions[one] as readonly unknown[]).indexOf(site[one]),
      );
      for (const first of values)
        for (const second of values)
          if (first <= second && seen[first * size + second]!++ === 0) score += first === second ? 1000 : 1;
    }
    return score;
  };
}

/** Parses `SEED:COUNT`. */
export function selectSites(selection: string): readonly Site[] {
  const [seed, count] = /^(\d+):([1-9]\d*)$/.exec(selection)?.slice(1).map(Number) ?? [];
  if (seed === undefined || count === undefined)
    throw new Error(`invalid selection of sites "${selection}": expected SEED:COUNT, such as 2:4`);
  return generateSites(seed, count);
}

/** Returns a quarter of the sites. `rotate` refuses the systemd layout, and only three nodes or more can stay available. */
export function selectRotatedSites(sites: readonly Site[]): readonly Site[] {
  return sites
    .filter(({ layout }) => layout !== "systemd")
    .toSorted((a, b) => Number(a.masters < 3) - Number(b.masters < 3))
    .slice(0, Math.ceil(sites.length / 4));
}
