import { expect, it } from "vitest";
import { dayMs, simulated } from "./simulated.ts";

it("lists clusters that are down first, and summarizes the fleet in the headline", async () => {
  const { service } = await simulated();
  const { headline, clusters } = service.overview("en");
  expect(headline).toBe("tos-sh and pay-prod are down, 4 more need attention");
  expect(clusters.map(({ id, status }) => `${id} ${status}`)).toEqual([
    "tos-sh down",
    "pay-prod down",
    "edge-hz due",
    "shop-prod due",
    "tke-global due",
    "tdh-core due",
    "depot-bj unreachable",
    "ci-runners healthy",
    "search-prod healthy",
    "data-lake healthy",
    "mesh-bj healthy",
    "billing-dev healthy",
  ]);
  expect(service.overview("zh").headline).toMatch(/^tos-sh、pay-prod 不可用，另有 4 个/);
});

it("shows which process still serves an old certificate", async () => {
  const { service } = await simulated();
  const { row, authorities } = service.cluster("shop-prod", "en") ?? {};
  expect(row?.headline).toBe("m3 kube-apiserver still uses the old certificate.");
  // Clients see the expiry date of the old certificate, not of the stored one.
  expect(row?.marks[0]).toMatchObject({ kind: "leaf", count: 1, renewsAt: null });
  expect(new Date(row?.marks[0]?.at ?? 0).toISOString()).toMatch(/^2031-03-13/);
  const certificates = authorities?.flatMap(({ certificates: own }) => own) ?? [];
  const apiserver = certificates.find(({ name }) => name === "apiserver");
  expect(apiserver?.stored).toEqual([
    { nodes: ["m1", "m2", "m3"], path: "/etc/kubernetes/pki/apiserver.crt", differs: null },
  ]);
  expect(apiserver?.used).toEqual([
    { nodes: ["m1", "m2"], by: "kube-apiserver :6443", how: "served", differs: null },
    {
      nodes: ["m3"],
      by: "kube-apiserver :6443",
      how: "served",
      differs: "serves the old certificate, which expires on Mar 13",
    },
  ]);
  // A client certificate is loaded but never served.
  expect(certificates.find(({ name }) => name === "apiserver-etcd-client")?.used).toEqual([
    { nodes: ["m1", "m2"], by: "kube-apiserver", how: "loaded", differs: null },
    { nodes: ["m3"], by: "kube-apiserver", how: "loaded", differs: "has the old certificate in memory" },
  ]);
});

it("reports a cluster as due when its time comes, and publishes the change", async () => {
  const { service, clock } = await simulated();
  const changes: string[] = [];
  service.follow(({ kind, id }) => changes.push(`${kind} ${id}`));
  expect(service.cluster("mesh-bj", "en")?.row.status).toBe("healthy");
  await clock.jump(261 * dayMs);
  expect(service.cluster("mesh-bj", "en")?.row.status).toBe("due");
  expect(changes).toContain("cluster mesh-bj");
});

it("finds a certificate by a part of its name or its fingerprint", async () => {
  const { service } = await simulated();
  const [certificate] = service.cluster("ci-runners", "en")?.authorities[0]?.certificates ?? [];
  const colons = certificate?.sha256.replace(/(..)(?=.)/g, "$1:") ?? "";
  expect(service.search(colons)).toEqual([
    { cluster: "ci-runners", name: certificate?.name, node: "m1", matched: certificate?.sha256 },
  ]);
  expect(service.search("pay-prod.internal").map(({ node, name }) => `${node} ${name}`)).toContain(
    "m2 apiserver",
  );
  expect(service.search("  ")).toEqual([]);
});

const wei = { user: "wei", role: "approver" } as const;

it("plans ahead, runs the approved plan, and scans again", async () => {
  const { service, clock } = await simulated();
  const row = service.cluster("pay-prod", "en")?.row;
  const id = row?.action?.kind === "plan" ? row.action.plan : null;
  const plan = await service.plan(id ?? "", "en");
  expect(plan).toMatchObject({
    state: "waiting",
    title: "Renew 30 certificates",
    latestStart: null,
    mustAllow: null,
  });
  expect((await service.plan(id ?? "", "zh"))?.steps.map(({ phase }) => phase)).toEqual([
    "备份",
    "签发",
    "暂存",
    "替换",
    "重启",
    "验证",
  ]);
  await service.approve(id ?? "", { start: "now", ticket: "CHG-7", allowed: false }, wei);
  await clock.pass(2000);
  const [run] = service.runs("en");
  expect(run).toMatchObject({ cluster: "pay-prod", state: "running", by: "wei", endedAt: null });
  expect(service.cluster("pay-prod", "en")?.row).toMatchObject({
    status: "running",
    action: { kind: "watch", run: run?.id },
  });
  await clock.pass(30_000);
  const ended = await service.run(run?.id ?? "", "en");
  expect(ended?.state).toBe("succeeded");
  expect(ended?.nodes.flatMap(({ cells }) => cells.map(({ state }) => state))).toEqual(
    Array(21).fill("done"),
  );
  expect(ended?.proofs.map(({ outcome }) => outcome)).toEqual(Array(9).fill("proved"));
  expect(await service.plan(id ?? "", "en")).toMatchObject({
    state: "done",
    answeredBy: "wei",
    run: run?.id,
  });
  expect(service.cluster("pay-prod", "en")?.row).toMatchObject({ status: "healthy" });
  const { entries } = await service.history({ before: null, cluster: "pay-prod" }, "en");
  expect(entries.map(({ standing, text }) => `${standing ?? ""} ${text}`)).toEqual([
    " Resolved: 30 certificates expired on Mar 04, 2031 (25 minutes ago).",
    "well Healthy. Certificates expire on Mar 3, 2032. No action is needed until Feb 2, 2032.",
    " Renewal of 30 certificates, approved by wei.",
    " wei approved: Renew 30 certificates (CHG-7).",
    "down 30 certificates expired at 02:34.",
  ]);
});

it("refuses a second approval, and an outage of etcd that was not allowed explicitly", async () => {
  const { service } = await simulated();
  const id = service.plans("en").find(({ cluster }) => cluster === "tdh-core")?.id ?? "";
  const approval = { start: "now", ticket: "", allowed: false };
  await expect(service.approve(id, approval, wei)).rejects.toMatchObject({ params: { why: "not-allowed" } });
  await service.approve(id, { ...approval, allowed: true }, wei);
  await expect(service.approve(id, { ...approval, allowed: true }, wei)).rejects.toMatchObject({
    params: { why: "answered" },
  });
});

it("renews due certificates automatically if the policy allows it", async () => {
  const { service, clock } = await simulated();
  await clock.jump(45 * dayMs);
  await clock.pass(30_000);
  expect(service.runs("en").filter(({ cluster }) => cluster === "ci-runners")).toMatchObject([
    { by: "perennial", state: "succeeded" },
  ]);
});

it("shows how to add the first cluster to an empty directory", async () => {
  const { service } = await simulated(0);
  expect(service.overview("en")).toMatchObject({
    headline: "No clusters yet",
    firstCommand: "perennial init --out clusters/cluster.yaml",
  });
});

it("resumes a stopped run, and shows its earlier progress", async () => {
  const { service, clock } = await simulated();
  const id = service.plans("en").find(({ cluster }) => cluster === "edge-hz")?.id ?? "";
  await service.approve(id, { start: "now", ticket: "", allowed: false }, wei);
  const cells = async (run: string): Promise<readonly string[]> =>
    ((await service.run(run, "en"))?.nodes ?? []).map(({ cells: own }) =>
      own.map(({ state }) => state).join(" "),
    );
  const first = service.runs("en")[0]?.id ?? "";
  // Every file is staged by then, and the first node is being renewed.
  await clock.pass(6000);
  await service.stopRun(first, wei);
  await clock.pass(2000);
  expect(await service.run(first, "en")).toMatchObject({
    state: "stopped",
    resume: "perennial resume -f clusters/edge-hz.yaml",
    after: null,
  });
  const before = await cells(first);
  expect(before[0]).toMatch(/^done done done done/);
  expect(service.cluster("edge-hz", "en")?.row).toMatchObject({
    headline: "A run was interrupted.",
    detail: "Resume or roll back the interrupted run first.",
    action: { kind: "resume", run: first },
  });

  const second = (await service.resumeRun("edge-hz", wei))!;
  expect(service.runs("en").map(({ after }) => after)).toEqual([null, second]);
  expect(await service.run(first, "en")).toMatchObject({ resume: null, undo: null });
  await clock.pass(500);
  expect((await cells(second))[0]).toMatch(/^done done done done/);
  await clock.pass(30_000);
  expect(await cells(second)).toEqual(Array(3).fill(Array(7).fill("done").join(" ")));
  expect((await service.run(second, "en"))?.proofs.every(({ outcome }) => outcome === "proved")).toBe(true);
  expect(await service.plan(id, "en")).toMatchObject({ state: "done", run: second });
  expect(service.cluster("edge-hz", "en")?.row.status).toBe("healthy");
  await expect(service.resumeRun("edge-hz", wei)).rejects.toMatchObject({ params: { why: "nothing-open" } });
});

it("warns of an API outage if there is one control-plane node", async () => {
  const { service } = await simulated(12, ({ commands }) => ({
    commands: {
      ...commands,
      scan: async (file, signal) => {
        const outcome = await commands.scan(file, signal);
        if ("failure" in outcome) return outcome;
        const certificates = outcome.scan.certificates.filter(({ node }) => node === "m1");
        return { scan: { ...outcome.scan, certificates } };
      },
    },
  }));
  expect(service.cluster("edge-hz", "en")?.row.detail).toBe("The API is unavailable during the renewal.");
});
