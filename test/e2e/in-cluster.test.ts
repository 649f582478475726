// Webhooks, aggregated APIs and kubelet CSRs on a real cluster: what the check finds, and whether requests succeed after a repair.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { type Cluster, startCluster } from "./cluster/cluster.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { deployScenario, type Scenario } from "./cluster/webhooks.ts";
import { type Cli, createReader, type Finding, openCli } from "./in-cluster-cli.ts";
import { byDefault } from "./tags.ts";

const configurations = "validatingwebhookconfigurations,mutatingwebhookconfigurations";
const podsRejected = { code: "requests-rejected", resources: ["pods"] };

interface Objects {
  readonly bundles: readonly string[];
  readonly policies: readonly string[];
  readonly annotations: readonly string[];
  readonly certificate: string;
  readonly pods: readonly string[];
}

/** Reads the values that a repair may change. */
async function readObjects(cluster: Cluster, { name }: Scenario): Promise<Objects> {
  const get = async (args: readonly string[], path: string): Promise<readonly string[]> =>
    (await cluster.kubectl(["-n", name, "get", ...args, "-o", `jsonpath=${path}`])).split(" ");
  const selected = [configurations, "-l", `scenario=${name}`];
  const [bundles, policies, annotations, [certificate = ""], pods] = await Promise.all([
    get(selected, "{..caBundle}"),
    get(selected, "{..failurePolicy}"),
    get(selected, "{..annotations.*}"),
    get(["secret", "webhook-tls"], String.raw`{.data.tls\.crt}`),
    get(["pods", "--field-selector=status.phase=Running"], "{.items[*].metadata.uid}"),
  ]);
  return { bundles, policies, annotations, certificate, pods };
}

function listChanges(before: Objects, after: Objects): readonly string[] {
  return (["bundles", "certificate", "pods", "policies", "annotations"] as const).filter(
    (key) => String(before[key]) !== String(after[key]),
  );
}

async function expectRejected(scenario: Scenario): Promise<void> {
  expect((await scenario.request()).errors).toContain("x509");
}

/** The request is sent once, without waiting: a repair is complete when the command has ended. */
async function expectRepaired(cli: Cli, scenario: Scenario): Promise<void> {
  expect(await scenario.request()).toMatchObject({ failed: 0, errors: "" });
  const { alarms } = await cli.report("verify");
  expect(alarms.filter((finding) => JSON.stringify(finding).includes(scenario.name))).toEqual([]);
  cli.expectNoKeysInJournals();
}

async function listRefusals(cli: Cli, args: string): Promise<unknown> {
  const { code, out, err } = await cli.run(`${args} -o json`);
  expect(code, out + err).toBe(4);
  return (JSON.parse(out) as { params: { refusals: unknown } }).params.refusals;
}

describe("certificates inside a cluster", needs("cluster"), () => {
  const getCluster = useCluster(() => startCluster({ masters: 1, workers: 0 }));

  it("give no warning while the cluster is healthy", async () => {
    const cluster = await getCluster();
    await deployScenario(cluster, "healthy");
    await deployScenario(cluster, "healthy", { caller: "conversion" });
    await deployScenario(cluster, "healthy", { caller: "aggregated" });

    for (const place of ["with a kubeconfig", "on the node"] as const)
      for (const command of ["check", "verify"])
        expect(await openCli(cluster, place).report(command)).toMatchObject({ code: 0, alarms: [] });
  });

  describe("a failing backend", () => {
    const expired = "backend-certificate-expired";
    const everything = ["bundles", "certificate", "pods"];

    it.for([
      ["expired-with-key", expired, podsRejected, ["certificate", "pods"]],
      ["expired", expired, podsRejected, everything],
      ["expired-ca", expired, podsRejected, everything],
      ["mismatched", "backend-bundle-mismatch", podsRejected, ["bundles"]],
      ["stale-pod", "backend-pod-stale", podsRejected, ["pods"]],
      ["conversion", expired, { code: "conversion-fails" }, ["certificate", "pods"]],
      ["aggregated", expired, { code: "api-unavailable" }, ["certificate", "pods"]],
    ] as const)("is found and repaired: %s", async ([kind, code, effect, changes]) => {
      const cluster = await getCluster();
      const scenario = await deployScenario(cluster, kind);
      const cli = openCli(cluster);
      const before = await readObjects(cluster, scenario);
      await expectRejected(scenario);

      expect(await cli.report(`verify -n ${scenario.name}`)).toMatchObject({
        code: 3,
        alarms: [{ code, severity: "critical", params: { effects: [effect] } }],
      });
      const { out } = await cli.run(`verify -l scenario=${scenario.name}`);
      expect(out.trimEnd().split("\n").at(-1)).toContain(`perennial repair ${scenario.target}`);

      await cli.succeed(`repair ${scenario.target} --yes`);

      await expectRepaired(cli, scenario);
      const after = await readObjects(cluster, scenario);
      expect(listChanges(before, after)).toEqual(changes);
      // The expired or replaced CA is gone. A CA that was only unrelated may have another use, and stays.
      if (changes === everything)
        for (const bundle of after.bundles) expect(atob(bundle).match(/BEGIN CERTIFICATE/g)).toHaveLength(1);
    });

    it.for(["on the node", "with a cluster file"] as const)("is found and repaired %s", async (place) => {
      const cluster = await getCluster();
      const scenario = await deployScenario(cluster, "expired");
      const cli = openCli(cluster, place);

      const { code, alarms } = await cli.report("verify");
      expect(code).toBe(3);
      expect(alarms.filter((finding) => JSON.stringify(finding).includes(scenario.name))).toMatchObject([
        { code: expired, severity: "critical" },
      ]);

      await cli.succeed(`repair ${scenario.target} --yes`);

      await expectRepaired(cli, scenario);
    });
  });

  describe("a repair before the expiry date", () => {
    it.for([
      ["with the CA's key", "expiring-with-key", {}],
      ["without the CA's key", "expiring", {}],
      ["of two replicas", "expiring", { replicas: 2 }],
      ["of a server that reloads", "expiring", { reloads: true }],
      ["of a conversion webhook", "expiring", { caller: "conversion" }],
      ["of an aggregated API", "expiring", { caller: "aggregated" }],
    ] as const)("fails no request: %s", async ([, kind, options]) => {
      const cluster = await getCluster();
      const scenario = await deployScenario(cluster, kind, options);
      const cli = openCli(cluster);
      expect((await cli.report(`verify -n ${scenario.name}`)).alarms).toMatchObject([
        { code: "backend-certificate-expiring" },
      ]);

      const report = await scenario.underLoad(async () => {
        await cli.succeed(`repair ${scenario.target} --yes`);
        await expectRepaired(cli, scenario);
      });

      expect(report.failed, `${report.requests} requests\n${report.errors}`).toBe(0);
      expect(report.requests).toBeGreaterThan(20);
    });

    it("fails no request if the Secret has a certificate for another name", async () => {
      const cluster = await getCluster();
      const scenario = await deployScenario(cluster, "replaced-secret");
      const cli = openCli(cluster);
      expect((await cli.report(`verify -n ${scenario.name}`)).alarms).toMatchObject([
        { code: "backend-certificate-invalid", severity: "warning", params: { isLatent: true } },
      ]);
      expect((await cli.run(`verify -n ${scenario.name}`)).out).toContain("at risk");

      const report = await scenario.underLoad(async () => {
        await cli.succeed(`repair ${scenario.target} --yes`);
        await expectRepaired(cli, scenario);
      });

      expect(report.failed, `${report.requests} requests\n${report.errors}`).toBe(0);
      expect(report.requests).toBeGreaterThan(20);
    });

    it.for([
      ["resume", "handover.after-release", ["bundles", "certificate", "pods"]],
      ["resume", "handover.after-mark", ["bundles", "certificate", "pods"]],
      ["rollback", "handover.after-mark", ["pods"]],
    ] as const)("fails no request if %s follows SIGKILL at %s", async ([command, failpoint, changes]) => {
      const cluster = await getCluster();
      const scenario = await deployScenario(cluster, "expiring");
      const cli = openCli(cluster);
      const before = await readObjects(cluster, scenario);

      const report = await scenario.underLoad(async () => {
        expect((await cli.run(`repair ${scenario.target} --yes`, { failpoint })).code).toBe(137);
        await cli.succeed(`${command} --yes`);
      });

      expect(report.failed, `${report.requests} requests\n${report.errors}`).toBe(0);
      const after = await readObjects(cluster, scenario);
      expect(listChanges(before, after)).toEqual(changes);
      expect(after.pods).toHaveLength(1);
    });

    it("is rolled back without a failed request", byDefault, async () => {
      const cluster = await getCluster();
      const scenario = await deployScenario(cluster, "expiring");
      const cli = openCli(cluster);
      const before = await readObjects(cluster, scenario);
      await cli.succeed(`repair ${scenario.target} --yes`);

      const report = await scenario.underLoad(() => cli.succeed("rollback --yes"));

      expect(report.failed, `${report.requests} requests\n${report.errors}`).toBe(0);
      expect(listChanges(before, await readObjects(cluster, scenario))).toEqual(["pods"]);
      expect((await scenario.request()).failed).toBe(0);
    });
  });

  describe("a webhook that blocks its own repair", () => {
    const crashes = ["repair.after-policy:2", "handover.after-drain", "repair.after-restart"];

    async function crashWhileSuspended(failpoint: string) {
      const cluster = await getCluster();
      const scenario = await deployScenario(cluster, "self-blocking");
      const cli = openCli(cluster);
      const before = await readObjects(cluster, scenario);
      const { out, err } = await cli.run(`repair ${scenario.target} --suspend-webhooks --yes`, { failpoint });
      expect((await readObjects(cluster, scenario)).policies, out + err).toEqual(["Ignore", "Ignore"]);
      const { alarms } = await cli.report(`verify -n ${scenario.name}`);
      expect(alarms.map(({ code }) => code)).toContain("webhook-suspended");
      return { cluster, scenario, cli, before };
    }

    it("is suspended only with --suspend-webhooks", byDefault, async () => {
      const cluster = await getCluster();
      const scenario = await deployScenario(cluster, "self-blocking");
      const cli = openCli(cluster);
      const before = await readObjects(cluster, scenario);
      await expectRejected(scenario);

      expect(await listRefusals(cli, `repair ${scenario.target} --yes`)).toMatchObject([
        { code: "blocks-itself" },
      ]);
      expect(await readObjects(cluster, scenario)).toEqual(before);

      await cli.succeed(`repair ${scenario.target} --suspend-webhooks --yes`);

      await expectRepaired(cli, scenario);
      expect(listChanges(before, await readObjects(cluster, scenario))).toEqual([
        "bundles",
        "certificate",
        "pods",
      ]);
    });

    it("is restarted with its certificate unchanged if it rejects its own replacement pod", async () => {
      const cluster = await getCluster();
      const scenario = await deployScenario(cluster, "healthy", { caller: "self-blocking" });
      const cli = openCli(cluster);
      const before = await readObjects(cluster, scenario);
      // Without endpoints for the old pod, the ReplicaSet cannot create the new one.
      await cluster.kubectl(["-n", scenario.name, "scale", "deployment/webhook", "--replicas=0"]);
      await expect.poll(async () => (await readObjects(cluster, scenario)).pods).toEqual([""]);
      await expect.poll(async () => (await scenario.request()).failed).toBe(1);
      await cluster.kubectl(["-n", scenario.name, "scale", "deployment/webhook", "--replicas=1"]);

      const { out } = await cli.run(`check -n ${scenario.name}`);
      expect(out.trimEnd()).toMatch(new RegExp(`repair ${scenario.target} .*--suspend-webhooks$`));
      await cli.succeed(`repair ${scenario.target} --suspend-webhooks --yes`);

      await expectRepaired(cli, scenario);
      expect(listChanges(before, await readObjects(cluster, scenario))).toEqual(["pods"]);
    });

    it.for(crashes)("is repaired and restored by resume after SIGKILL at %s", async (failpoint) => {
      const { cluster, scenario, cli, before } = await crashWhileSuspended(failpoint);

      await cli.succeed("resume --yes");

      await expectRepaired(cli, scenario);
      expect(listChanges(before, await readObjects(cluster, scenario))).toEqual([
        "bundles",
        "certificate",
        "pods",
      ]);
    });

    it.for(crashes)("is restored by rollback after SIGKILL at %s", async (failpoint) => {
      const { cluster, scenario, cli, before } = await crashWhileSuspended(failpoint);

      await cli.succeed("rollback --yes");

      expect(await readObjects(cluster, scenario)).toEqual({ ...before, pods: [expect.any(String)] });
      await expectRejected(scenario);
      cli.expectNoKeysInJournals();
    });
  });

  describe("the shipped ClusterRoles", () => {
    it.for([
      [["perennial-reader", "perennial-port-forward"], [], 1],
      [["perennial-reader"], ["pods/portforward"], 0],
      [["perennial-reader-without-secrets", "perennial-port-forward"], ["secrets"], 1],
    ] as const)(
      "find an expired webhook, and list what they cannot read: %j",
      async ([roles, unread, podsChecked]) => {
        const cluster = await getCluster();
        const scenario = await deployScenario(cluster, "expired");
        await cluster.kubectl(["apply", "-f", join(import.meta.dirname, "../../deploy/rbac")]);
        const cli = openCli(cluster, "with a kubeconfig", await createReader(cluster, scenario.name, roles));
        const before = await readObjects(cluster, scenario);

        const { alarms, inCluster } = await cli.report(`verify -n ${scenario.name}`);

        expect(alarms).toMatchObject([{ code: "backend-certificate-expired" }]);
        expect(inCluster.callers).toMatchObject([
          { status: "failing", podsChecked },
          { status: "failing", podsChecked },
        ]);
        expect(inCluster.unchecked.map(({ what }) => what.replace(`/${scenario.name}`, ""))).toEqual(unread);
        expect((await cli.run(`repair ${scenario.target} --yes`)).code).not.toBe(0);
        expect(await readObjects(cluster, scenario)).toEqual(before);
      },
    );
  });

  describe("a kubelet's serving CSR", () => {
    const listApproved = (cluster: Cluster): Promise<string> =>
      cluster.kubectl([
        "get",
        "csr",
        "--field-selector=spec.signerName=kubernetes.io/kubelet-serving",
        "-o",
        "jsonpath={..conditions[*].type}",
      ]);

    /** A CSR is reported only after an automatic approver has had five minutes. */
    async function listCsrAlarms(cli: Cli): Promise<readonly Finding[]> {
      const { alarms } = await cli.report(`check --at ${new Date(Date.now() + 600_000).toISOString()}`);
      return alarms.filter(({ code }) => code.includes("csr"));
    }

    const deleteCsrs = (cluster: Cluster): Promise<string> =>
      cluster.kubectl(["delete", "csr", "--field-selector=spec.signerName=kubernetes.io/kubelet-serving"]);

    it(
      "is approved by a plan and never by --yes, and the kubelet serves the certificate",
      byDefault,
      async () => {
        const cluster = await getCluster();
        const cli = openCli(cluster);
        const config = cluster.path("m1", "/var/lib/kubelet/config.yaml");
        const original = readFileSync(config, "utf8");
        onTestFinished(async () => {
          writeFileSync(config, original);
          await cluster.exec("m1", "rm -f /var/lib/kubelet/pki/kubelet-server-*; systemctl restart kubelet");
          await deleteCsrs(cluster);
        });
        writeFileSync(config, `${original}serverTLSBootstrap: true\n`);
        await cluster.exec("m1", "systemctl restart kubelet");
        const handshake = "openssl s_client -connect m1:10250 -verify_hostname m1 -verify_return_error";
        const isServed = async (): Promise<boolean> =>
          (await cluster.ssh("m1", `${handshake} -CAfile /etc/kubernetes/pki/ca.crt`)).code === 0;
        const readLogs = (): Promise<string> =>
          cluster.kubectl(["-n", "shop", "logs", "deployment/business"]);

        await expect
          .poll(() => listCsrAlarms(cli))
          .toMatchObject([{ code: "kubelet-csr-pending", params: { nodes: ["m1"] } }]);
        expect(await isServed()).toBe(false);
        await expect(readLogs()).rejects.toThrow("tls: internal error");
        expect((await cli.run("csr approve --yes")).code).toBe(4);
        expect(await listApproved(cluster)).toBe("");

        const plan = join(freshFolder(), "plan.json");
        await cli.succeed(`plan kubelet-csrs --out ${plan}`);
        const { digest } = JSON.parse(readFileSync(plan, "utf8")) as { digest: string };
        await cli.succeed(`apply ${plan} --approved ${digest}`);

        expect(await listApproved(cluster)).toBe("Approved");
        await expect.poll(isServed, { timeout: 30_000 }).toBe(true);
        expect(await readLogs()).toContain("started");
      },
    );

    it("is refused if the node reports the address of the API as its own", async () => {
      const cluster = await getCluster();
      const cli = openCli(cluster);
      onTestFinished(async () => {
        await deleteCsrs(cluster);
        await cluster.exec("m1", "systemctl start kubelet");
      });
      await cluster.exec("m1", "bash -e", { input: forgeCsr });

      expect(await listRefusals(cli, "csr approve forged")).toMatchObject([
        { code: "csr-rejected", objection: { code: "name-of-api", name: "10.96.0.1" } },
      ]);
      expect(await listCsrAlarms(cli)).toMatchObject([
        { code: "kubelet-csr-rejected", params: { csr: "forged" } },
      ]);
    });
  });

  it("are left alone by renew and renew --all on the node", async () => {
    const cluster = await getCluster();
    const scenario = await deployScenario(cluster, "expired-with-key");
    const before = await readObjects(cluster, scenario);
    const serving = cluster.path("m1", "/etc/kubernetes/pki/apiserver.crt");
    const oldServing = readFileSync(serving, "utf8");

    for (const command of ["renew --yes", "renew --all --yes"])
      await openCli(cluster, "on the node").succeed(command);

    expect(readFileSync(serving, "utf8")).not.toBe(oldServing);
    expect(await readObjects(cluster, scenario)).toEqual(before);
  });
});

/** Does what an intruder on the node could do with the kubelet's credentials. A running kubelet would correct its addresses. */
const forgeCsr = `
systemctl stop kubelet
export KUBECONFIG=/etc/kubernetes/kubelet.conf
curl -fsS -o /dev/null --cacert /etc/kubernetes/pki/ca.crt --cert /var/lib/kubelet/pki/kubelet-client-current.pem \\
  -X PATCH -H 'Content-Type: application/json-patch+json' https://m1:6443/api/v1/nodes/m1/status \\
  -d '[{"op": "add", "path": "/status/addresses/-", "value": {"type": "ExternalIP", "address": "10.96.0.1"}}]'
request=$(openssl req -new -newkey rsa:2048 -nodes -keyout /tmp/forged.key -subj /O=system:nodes/CN=system:node:m1 \\
  -addext subjectAltName=DNS:m1,IP:10.96.0.1 | base64 -w0)
kubectl create --validate=false -f - <<YAML
apiVersion: certificates.k8s.io/v1
kind: CertificateSigningRequest
metadata: {name: forged}
spec: {signerName: kubernetes.io/kubelet-serving, usages: [digital signature, key encipherment, server auth], request: $request}
YAML
`;
