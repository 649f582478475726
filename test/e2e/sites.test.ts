// The tasks of the README on generated sites. PERENNIAL_E2E_SITES=SEED:COUNT selects other sites than the recorded ones.
import { describe, expect, it } from "vitest";
import { defaultPlatform } from "../../scripts/e2e/matrix.mjs";
import { needs } from "../support/prerequisites.ts";
import { type Cluster, startCluster } from "./cluster/cluster.ts";
import { describeLoad, findViolations, type LoadReport } from "./cluster/load-report.ts";
import { expectAvailable } from "./cluster/planned-change.ts";
import { expectReplaced, storedFiles } from "./cluster/stored-files.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { listValues, selectRotatedSites, selectSites, type Site } from "./sites/generate.ts";
import { createOperator, type SiteOperator } from "./sites/site-operator.ts";
import { onAllPlatforms } from "./tags.ts";

const sites = selectSites(process.env["PERENNIAL_E2E_SITES"] ?? "1:12");
const platform = process.env["PERENNIAL_E2E_PLATFORM"] ?? defaultPlatform;
const rotated = new Set(selectRotatedSites(sites));
/** Five API servers with 400 MiB of data saturate two cores, where one of their 15 restarts can take over two minutes. */
const rotationTimeoutMs = 3_600_000;

/** The certificates of the API server and of etcd, and the cluster CA, below /etc. */
const files = {
  kubeadm: {
    servers: ["kubernetes/pki/apiserver.crt", "kubernetes/pki/etcd/peer.crt"],
    ca: "kubernetes/pki/ca.crt",
  },
  kubespray: {
    servers: ["kubernetes/ssl/apiserver.crt", "ssl/etcd/ssl/member-m1.pem"],
    ca: "kubernetes/ssl/ca.crt",
  },
  systemd: {
    servers: ["kubernetes/ssl/kubernetes.pem", "kubernetes/ssl/etcd.pem"],
    ca: "kubernetes/ssl/ca.pem",
  },
} as const;

/** With fewer than three etcd members, a restart interrupts the API. No write may be lost even then. */
function expectGuarantee(load: LoadReport, { masters }: Site): void {
  if (masters >= 3) return expectAvailable(load, { maxGapMs: 3000 });
  console.log(describeLoad(load));
  expect
    .soft(findViolations(load).filter(({ rule }) => ["lost-write", "no-writes"].includes(rule)))
    .toEqual([]);
}

for (const site of sites.filter(({ kubernetes }) => kubernetes === platform))
  describe(
    `site ${sites.indexOf(site) + 1} (${listValues(site).join(" ")})`,
    needs("cluster", "cfssl", "coredns", "keepalived", "nginx-stream"),
    () => {
      const getCluster = useCluster(() => startCluster({ layout: site.layout, masters: site.masters, site }));

      async function arrive(): Promise<{ readonly cluster: Cluster; readonly operator: SiteOperator }> {
        const cluster = await getCluster({ leavesChange: true });
        const operator = createOperator(cluster, site);
        await operator.install();
        await cluster.mark();
        return { cluster, operator };
      }

      it("is renewed under load", onAllPlatforms, async () => {
        const { cluster, operator } = await arrive();
        const before = storedFiles(cluster, "/etc");
        await operator.type("init");

        const load = await cluster.underLoad(() => operator.follow("renew --all -f cluster.yaml"));

        expectGuarantee(load, site);
        for (const file of files[site.layout].servers) expectReplaced(cluster, before, file, "/etc");
        await cluster.prove();
      });

      it("has its CA renewed under load", onAllPlatforms, async () => {
        const { cluster, operator } = await arrive();
        const before = storedFiles(cluster, "/etc");
        await operator.type("init");

        const load = await cluster.underLoad(() =>
          operator.follow("renew --ca ca --restart-workloads -f cluster.yaml"),
        );

        expectGuarantee(load, site);
        expectReplaced(cluster, before, files[site.layout].ca, "/etc");
        await cluster.prove();
      });

      it("is recovered after expiry and a reboot", onAllPlatforms, async () => {
        const { cluster, operator } = await arrive();
        await cluster.expire("-reboot");
        await expect(cluster.prove({ only: "leaf certificate matches" })).rejects.toThrow("FALSE");

        await operator.follow("");

        await cluster.prove();
        for (const command of ["check", "verify"] as const) {
          const problems = await operator.listProblems(command);
          // kubeasz leaves all keys readable.
          expect(
            problems.filter(({ code }) => code !== "mode-too-open" || site.layout !== "systemd"),
          ).toEqual([]);
        }
      });

      if (rotated.has(site))
        it("has all keys rotated under load", { ...onAllPlatforms, timeout: rotationTimeoutMs }, async () => {
          const { cluster, operator } = await arrive();
          await operator.type("init");

          const load = await cluster.underLoad(() =>
            operator.follow("rotate all --finish --restart-workloads -f cluster.yaml"),
          );

          expectGuarantee(load, site);
          await cluster.prove({ rolled: [] });
        });
    },
  );
