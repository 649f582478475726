// A cluster of one node: recovery, and the cases in which Perennial refuses.
import { X509Certificate } from "node:crypto";
import { readFileSync, renameSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { en } from "../../src/report/catalog/en.ts";
import { verifyEn } from "../../src/report/catalog/verify/en.ts";
import { anyExcept } from "../support/catalog-patterns.ts";
import type { Answer } from "../support/diagnosis.ts";
import { needs } from "../support/prerequisites.ts";
import { typeAdvice } from "../support/type-advice.ts";
import { type Cluster, startCluster } from "./cluster/cluster.ts";
import { followAdvice, transcript, typeCommand } from "./cluster/operator.ts";
import { storedFiles } from "./cluster/stored-files.ts";
import {
  addUnlistedReaders,
  expireKubeletServing,
  patiently,
  readPodLog,
  servedByKubelet,
  unlistedReaderIds,
  verifyKubelets,
} from "./cluster/unlisted-leaves.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { byDefault, onAllPlatforms } from "./tags.ts";

function storedCertificate(cluster: Cluster, file: string): X509Certificate {
  return new X509Certificate(readFileSync(cluster.path("m1", `/etc/kubernetes/pki/${file}`)));
}

async function findingsOn(cluster: Cluster): Promise<readonly unknown[]> {
  return (JSON.parse((await cluster.ssh("m1", "perennial check -o json")).out) as { findings: unknown[] })
    .findings;
}

/** Waits until the scheduler and the controller manager have both renewed their leases. */
async function waitForLeaders(cluster: Cluster): Promise<void> {
  const since = Date.now();
  const leases = ["-n", "kube-system", "leases", "kube-scheduler", "kube-controller-manager"];
  const areRenewed = async () => {
    const times = await cluster.kubectl(["get", ...leases, "-o", "jsonpath={.items[*].spec.renewTime}"]);
    return times.split(" ").map((time) => Date.parse(time) > since);
  };
  await expect.poll(areRenewed, patiently).toEqual([true, true]);
}

/** Runs `diagnose` on the node's own logs. `open` are the causes that it has not ruled out. */
async function diagnose(cluster: Cluster) {
  const { code, out } = await cluster.ssh("m1", "perennial diagnose -o json");
  const { diagnoses, next } = JSON.parse(out) as Answer;
  return { exitCode: code, open: diagnoses.filter(({ certainty }) => certainty !== "rejected"), next };
}

describe("a single node", needs("cluster"), () => {
  const getCluster = useCluster(() => startCluster({ masters: 1, workers: 0 }));

  it("healthy, has no cause in its logs, and attributes lines about other clients to them", async () => {
    const cluster = await getCluster({ leavesChange: true });
    const shell = (command: string) => cluster.ssh("m1", command);
    const reported = (line: string) => shell(`echo '${line}' | perennial diagnose - -o json`);

    expect(await shell("perennial")).toMatchObject({ code: 0 });
    expect(await diagnose(cluster)).toMatchObject({ exitCode: 0, open: [], next: { code: "verify" } });

    const etcd = "/etc/kubernetes/pki/etcd";
    await cluster.exec(
      "m1",
      `kubectl create secret generic etcd-scraper --from-file=${etcd}/ca.crt --from-literal=tls.crt=outdated`,
    );
    const rejected = 'rejected connection from "192.0.2.21:42176" (error "x509: certificate has expired")';
    expect(await typeAdvice("step copies: perennial copies", await reported(rejected), { shell })).toContain(
      "secrets/default/etcd-scraper/",
    );

    const pods = await cluster.kubectl([
      "get",
      "pods",
      "-A",
      "-o",
      'jsonpath={range .items[*]}{.metadata.name} {.status.podIP} {.spec.hostNetwork}{"\\n"}{end}',
    ]);
    const [, pod, address] = /^(\S+) (\S+) $/m.exec(pods) ?? [];
    const distrusted = `rejected connection from "${address}:42176" (error "remote error: tls: bad certificate")`;
    expect(await typeAdvice("step address: kubectl", await reported(distrusted), { shell })).toContain(pod);

    const kubectl = "Unable to connect to the server: x509: certificate signed by unknown authority";
    expect(await typeAdvice("step client-config: kubectl", await reported(kubectl), { shell })).toContain(
      "kubernetes-admin",
    );
  });

  it.each([
    ["kube-apiserver", "unknown flag: --no-such-flag"],
    ["etcd", "flag provided but not defined: -no-such-flag"],
  ])(
    "with a bad flag for %s, is reported as down for another reason than certificates",
    async (component, error) => {
      const cluster = await getCluster();
      const manifest = `/etc/kubernetes/manifests/${component}.yaml`;
      const patience = { interval: 2000, timeout: 180_000 };
      await cluster.exec(
        "m1",
        `cp ${manifest} /root/manifest && sed 's/^    - ${component}$/&\\n    - --no-such-flag/' /root/manifest > ${manifest}`,
      );

      await expect
        .poll(async () => (await diagnose(cluster)).open[0], patience)
        .toMatchObject({
          cause: "api-server-down",
          certainty: "confirmed",
          subject: component,
          evidence: [
            { code: "api-outage", mayUseOldCertificate: false },
            { code: "last-error", text: expect.stringContaining(error) },
          ],
        });
      const steps = await followAdvice(cluster, "m1");
      expect(
        steps.map(({ command }) => command),
        transcript(steps),
      ).toEqual(["perennial", "perennial diagnose"]);
      expect(steps[0]?.output).toContain("this node's certificates are not the cause");
      expect(steps[1]?.output).toContain(error);
      for (const command of ["check", "verify", "plan"]) {
        const { out } = await cluster.ssh("m1", `perennial ${command}`);
        expect(out, command).toMatch(/^Next: +perennial diagnose$/m);
      }

      await cluster.exec("m1", `cat /root/manifest > ${manifest}`);
      await expect.poll(async () => (await cluster.ssh("m1", "perennial")).code, patience).toBe(0);
      await expect.poll(async () => (await diagnose(cluster)).exitCode, patience).toBe(0);
    },
  );

  it("expired and rebooted, is recovered by the advised commands", byDefault, async () => {
    const cluster = await getCluster();
    await cluster.expire("-reboot");

    const steps = await followAdvice(cluster, "m1");

    expect(steps.at(-1)?.command, transcript(steps)).toMatch(/^perennial renew/);
    await cluster.prove();
  });

  it("expired while running, is recovered by renew after etcd was stopped as advised", async () => {
    const cluster = await getCluster();
    const shell = (command: string) => cluster.ssh("m1", command);
    await cluster.expire();

    // Without the key of etcd's CA, no client certificate can be issued for a snapshot.
    const [key, hidden] = [
      cluster.path("m1", "/etc/kubernetes/pki/etcd/ca.key"),
      cluster.path("m1", "/root/ca.key"),
    ];
    renameSync(key, hidden);
    await typeAdvice("refusal snapshot-impossible: systemctl", await shell("perennial plan -o json"), {
      shell,
    });
    await expect.poll(async () => (await shell("ps -C etcd")).code, { interval: 500 }).toBe(1);
    expect(await shell("perennial plan")).toMatchObject({ code: 0 });
    renameSync(hidden, key);
    await cluster.exec("m1", "systemctl start kubelet");

    const output = await cluster.exec("m1", "perennial renew --yes --verbose");

    expect(output).toContain(verifyEn.wrote);
    for (const [name, file] of [
      ["etcd-server", "etcd/server.crt"],
      ["etcd-peer", "etcd/peer.crt"],
      ["apiserver", "apiserver.crt"],
    ] as const)
      expect(output).toContain(
        `${name} renewed: serial ${storedCertificate(cluster, file).serialNumber.toLowerCase()}`,
      );
    await cluster.prove();
    expect(await shell("perennial check")).toMatchObject({ code: 0 });

    // Restoring expired certificates needs confirmation.
    const renewed = storedFiles(cluster);
    expect(await shell("perennial rollback last")).toMatchObject({
      code: 2,
      out: "",
      err: expect.stringContaining("rollback requires confirmation"),
    });
    expect(storedFiles(cluster)).toEqual(renewed);
  });

  it(
    "gets a new loopback certificate if the current one would expire before the renewed certificates",
    onAllPlatforms,
    async () => {
      const cluster = await getCluster();
      const loopbackCertificate = () =>
        cluster.exec(
          "m1",
          "openssl s_client -connect 127.0.0.1:6443 -servername apiserver-loopback-client </dev/null 2>/dev/null | openssl x509 -noout -serial -dates",
        );
      const before = await loopbackCertificate();

      // The loopback certificate lives for one year before Kubernetes 1.33, and for three years since.
      const output = await cluster.exec("m1", "perennial renew apiserver --validity 1200d --yes");

      expect(output).toContain("loopback");
      expect(await loopbackCertificate()).not.toBe(before);
      // The API server's restart can outlast the renewal deadline of the leaders. They then exit, and the kubelet restarts them.
      await waitForLeaders(cluster);
      await cluster.exec("m1", "perennial verify");
    },
  );

  it("gets the lifetime that kubeadm's ConfigMap sets, from Kubernetes 1.31 on", async () => {
    const cluster = await getCluster({ leavesChange: true });
    await cluster.exec(
      "m1",
      "kubectl -n kube-system get configmap kubeadm-config -o yaml | sed 's/8760h0m0s/17520h/' | kubectl replace -f -",
    );

    await cluster.exec("m1", "perennial renew front-proxy-client --yes");

    const { validFrom, validTo } = storedCertificate(cluster, "front-proxy-client.crt");
    const days = Math.round((Date.parse(validTo) - Date.parse(validFrom)) / 86_400_000);
    expect(days).toBe(Number(cluster.version.split(".")[1]) < 31 ? 365 : 730);
  });

  it("serves a renewed self-signed kubelet certificate, and the expired one after a rollback", async () => {
    const cluster = await getCluster({ leavesChange: true });
    await expireKubeletServing(cluster);
    const old = await servedByKubelet(cluster);
    expect(Date.parse(old.validTo)).toBeLessThan(Date.now());
    await readPodLog(cluster);
    expect(await findingsOn(cluster)).toContainEqual(
      expect.objectContaining({
        code: "certificate-expired",
        severity: "warning",
        params: expect.objectContaining({ kubeletVerification: "unverified" }),
      }),
    );

    await cluster.exec("m1", "perennial renew --yes");

    const renewed = await servedByKubelet(cluster);
    expect(renewed).toMatchObject({ subject: old.subject, subjectAltName: old.subjectAltName });
    expect(Date.parse(renewed.validTo)).toBeGreaterThan(Date.now());
    await readPodLog(cluster);

    await cluster.exec("m1", "perennial rollback last --yes");
    await expect
      .poll(async () => (await servedByKubelet(cluster)).fingerprint256, patiently)
      .toBe(old.fingerprint256);
    await cluster.exec("m1", "perennial renew --yes");
  });

  it("restarts a static pod and a pod from the API whose certificates no profile lists", async () => {
    const cluster = await getCluster({ leavesChange: true });
    await addUnlistedReaders(cluster);
    const before = await unlistedReaderIds(cluster);

    await cluster.exec("m1", "perennial renew --yes");

    const areReplaced = async () => (await unlistedReaderIds(cluster)).map((id, at) => id !== before[at]);
    await expect.poll(areReplaced, patiently).toEqual([true, true]);
    expect(
      await cluster.exec(
        "m1",
        "kubectl --kubeconfig /etc/kubernetes/konnectivity-server.conf get --raw /api",
      ),
    ).toContain("APIVersions");
    expect(await cluster.ssh("m1", "perennial verify")).toMatchObject({ code: 0 });
  });

  it("repairs kubectl logs if the API server verifies kubelets, by the CA or by an approved request", async () => {
    const cluster = await getCluster({ leavesChange: true });
    await verifyKubelets(cluster);
    await expireKubeletServing(cluster, "cluster-ca");
    await expect(readPodLog(cluster)).rejects.toThrow(/certificate has expired/);

    await cluster.exec("m1", "perennial renew --yes");
    await expect.poll(() => readPodLog(cluster), patiently).toBeDefined();

    const shell = (command: string) => cluster.ssh("m1", command);
    const pending = async () =>
      /^\S+(?=.*kubelet-serving.*Pending)/m.exec((await shell("kubectl get csr")).out)?.[0];
    await cluster.exec("m1", "echo 'serverTLSBootstrap: true' >> /var/lib/kubelet/config.yaml");
    await expireKubeletServing(cluster, "requested");
    await expect.poll(pending, patiently).toBeDefined();
    expect(await shell("perennial renew --yes")).toMatchObject({ code: 3 });
    await typeAdvice(
      "refusal kubelet-managed: perennial csr",
      await shell("perennial plan kubelet-server -o json"),
      {
        shell: (command) => typeCommand(cluster, "m1", command),
      },
    );
    await expect.poll(() => readPodLog(cluster), patiently).toBeDefined();
    expect(await shell("perennial check")).toMatchObject({ code: 0 });
  });

  // This test is the last one, because it leaves the cluster expired.
  it("with expired CAs, is left unchanged by renew, which advises --ca", onAllPlatforms, async () => {
    const cluster = await getCluster({ leavesChange: true });
    await cluster.expire("-ca");
    const before = storedFiles(cluster);
    const advice = "perennial renew --ca ca --ca etcd-ca --ca front-proxy-ca";
    const expiry = Date.parse(storedCertificate(cluster, "etcd/ca.crt").validTo);

    const refused = await cluster.ssh("m1", "perennial renew --yes");

    expect(refused).toMatchObject({ code: 4, out: "" });
    expect(refused.err).toContain(
      en.refusals["authority-expired"](
        anyExcept({ address: "m1:/etc/kubernetes/pki/etcd/ca.crt", at: expiry }),
      ),
    );
    expect(refused.err).toContain(advice);
    expect(storedFiles(cluster)).toEqual(before);
    expect(await cluster.ssh("m1", "perennial check")).toMatchObject({
      code: 3,
      out: expect.stringContaining(`Next: ${advice}`),
    });
  });
});
