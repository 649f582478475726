// Types the advice about a running cluster on a real one. The operator's own kubeconfig has no permissions, unless the advice needs them.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { followJob } from "../../../src/app/target/follow-job.ts";
import type { KubeClient } from "../../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../../src/drivers/kubernetes/client/open-kube-client.ts";
import { openGrpc } from "../../../src/drivers/network/grpc.ts";
import { diagnoseEn } from "../../../src/report/catalog/diagnose/en.ts";
import { buildImage, imageName } from "../../drivers/runtime/support/image.ts";
import { breaks, issuedAt } from "../../support/broken-control-planes.ts";
import { type CliResult, runCli } from "../../support/cli.ts";
import { apiserverLeaf, authorityIn, controlPlane, pki, replacePair } from "../../support/control-plane.ts";
import { failureOf } from "../../support/errors.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { freePorts } from "../../support/free-ports.ts";
import { programPath } from "../../support/prerequisites.ts";
import { localShell, typeAdvice } from "../../support/type-advice.ts";
import { requireTestHost } from "./test-host.ts";

requireTestHost();

const admin = "/etc/kubernetes/admin.conf";
const pods = "/api/v1/namespaces/default/pods";
const etcdImage = /image: (\S+)/.exec(readFileSync("/etc/kubernetes/manifests/etcd.yaml", "utf8"))![1]!;
const state = freshFolder();
const unknown = "x509: certificate signed by unknown authority";

const clientOf = (kubeconfig: string): Promise<KubeClient> =>
  openKubeClient({ environment: {}, context: null, kubeconfig });
const checked = (root: string): Promise<CliResult> => runCli(["check", "--root", root, "-o", "json"]);

const stranger = join(freshFolder(), "stranger.conf");
const shellOf = (KUBECONFIG: string) => ({ shell: localShell({ environment: { KUBECONFIG } }) });
const [asRoot, asAdmin] = [shellOf(stranger), shellOf(admin)];
const must = async (command: string): Promise<string> => {
  const { code, out, err } = await asAdmin.shell(command);
  expect(code, `${command}\n${err}`).toBe(0);
  return out;
};
const verify = () => runCli(["verify", "--state-dir", state, "-o", "json"]);
const reported =
  (line: string, root = "/") =>
  () =>
    runCli(["diagnose", "-", "--root", root, "--state-dir", state, "-o", "json"], {
      input: Buffer.from(line),
    });
const verified = () =>
  expect.poll(async () => (await verify()).out.match(/(?<="code": ?")[^"]+/g), {
    timeout: 90_000,
    interval: 1000,
  });
const finding = async (code: string): Promise<CliResult> => {
  let answer = await verify();
  await expect
    .poll(async () => (answer = await verify()).out.includes(`"${code}"`), {
      timeout: 90_000,
      interval: 1000,
    })
    .toBe(true);
  return answer;
};
let kube: KubeClient;
/** For the time of one test. */
const create = (path: string, name: string, rest: object = {}) => {
  onTestFinished(async () => {
    await kube.remove(`${path}/${name}`, { graceSeconds: 0 });
  });
  return kube.create(path, { metadata: { name }, ...rest });
};

describe("the advice", () => {
  beforeAll(async () => {
    kube = await clientOf(admin);
    writeFileSync(
      stranger,
      readFileSync(admin, "utf8").replace(/client-certificate-data:.*/s, "token: old\n"),
    );
  });
  afterAll(() => kube.close());

  it("about a pod that crashes and is rejected", async () => {
    const containers = [{ name: "c", image: etcdImage, command: ["etcdctl", "Unauthorized"] }];
    await create(pods, "crash", {
      spec: { nodeName: "m1", hostNetwork: true, terminationGracePeriodSeconds: 0, containers },
    });
    const found = await finding("pod-crashing");
    expect(await typeAdvice("finding pod-crashing: kubectl", found, asRoot)).toContain(
      diagnoseEn.causes["credentials-refused"](null),
    );
    expect(
      await typeAdvice("finding log-unauthorized: kubectl", found, { ...asRoot, only: /logs crash/ }),
    ).toContain(diagnoseEn.causes["credentials-refused"](null));
    await typeAdvice("finding log-unauthorized: kubectl", found, { ...asRoot, only: /delete/ });
    expect((await verify()).out).not.toContain("default/crash");
  });

  it("about a node that is gone, and the old pod of an API on it", async () => {
    await create("/api/v1/nodes", "gone");
    await create(pods, "metrics", {
      spec: {
        nodeName: "gone",
        terminationGracePeriodSeconds: 0,
        containers: [{ name: "c", image: etcdImage }],
      },
    });
    const containerStatuses = [{ name: "c", state: { running: { startedAt: "2020-01-01T00:00:00Z" } } }];
    await kube.patch(`${pods}/metrics/status`, { status: { containerStatuses } });
    const notReadyAddresses = [{ ip: "192.0.2.7", targetRef: { kind: "Pod", name: "metrics" } }];
    await create("/api/v1/namespaces/default/endpoints", "metrics", { subsets: [{ notReadyAddresses }] });
    const spec = {
      group: "metrics.example",
      version: "v1",
      groupPriorityMinimum: 1,
      versionPriority: 1,
      service: { namespace: "default", name: "metrics" },
    };
    await create("/apis/apiregistration.k8s.io/v1/apiservices", "v1.metrics.example", { spec });
    const found = await finding("api-backend-old");
    expect(await typeAdvice("finding node-not-ready: kubectl", found, asRoot)).toMatch(/^Name: +gone$/m);
    expect(
      await typeAdvice("finding sweep-incomplete: kubectl", found, { ...asRoot, exits: { kubectl: 1 } }),
    ).toContain("no preferred addresses");
    const unavailable = failureOf(() => kube.list("/apis/metrics.example/v1/things"));
    // The server logs it a moment later.
    await expect
      .poll(() => typeAdvice("error api-refused: kubectl, tail", unavailable, asRoot), { interval: 500 })
      .toMatch(/\[\+\]etcd ok.*metrics\.example/s);
    expect(await typeAdvice("finding api-backend-old: kubectl", found, asRoot)).toContain("ServiceNotFound");
    await verified().not.toContain("api-backend-old");
  });

  it("about an old certificate in memory", async () => {
    expect(
      await runCli(["renew", "scheduler.conf", "--no-probe", "--yes", "--state-dir", state]),
    ).toMatchObject({ code: 0 });
    await typeAdvice("finding process-holds-old: ctr", await finding("process-holds-old"), asRoot);
    await verified().not.toContain("process-holds-old");
  });

  it("about etcd, also by a diagnose that has seen no node", async () => {
    const [ca = "", cert = "", key = ""] = ["ca.crt", "server.crt", "server.key"].map((name) =>
      pki("/", `etcd/${name}`),
    );
    const fill = () =>
      must(
        `curl -sf --cacert ${ca} --cert ${cert} --key ${key} -d '{"action":"ACTIVATE","memberID":"1","alarm":"NOSPACE"}' https://127.0.0.1:2379/v3/maintenance/alarm`,
      );
    const full = "etcdserver: mvcc: database space exceeded";
    await fill();
    const found = await finding("etcd-unwell");
    expect(await typeAdvice("step verify: perennial verify", reported(full), asRoot)).toContain("NOSPACE");
    expect(
      await typeAdvice("finding api-not-writable: kubectl, perennial diagnose", found, asRoot),
    ).toContain("[+]ping ok");
    expect(await typeAdvice("finding etcd-unwell: tail, perennial diagnose", found, asRoot)).toContain(
      "NOSPACE",
    );
    const grpc = openGrpc(
      {
        kind: "tls",
        host: "127.0.0.1",
        port: 2379,
        caPem: readFileSync(ca),
        certificatePem: readFileSync(cert),
        keyPem: readFileSync(key),
      },
      { deadlineMs: 5000 },
    );
    onTestFinished(() => grpc.close());
    const refused = failureOf(() => grpc.unary("/etcdserverpb.Lease/LeaseGrant", new Uint8Array()));
    // On a busy cluster, the rejected writes soon push the line about the alarm out of the tail.
    expect(await typeAdvice("error rpc-failed: tail", refused, asRoot)).toMatch(
      /NOSPACE|etcdserver: no space/,
    );
    await typeAdvice("finding etcd-unwell: e()", found, asRoot);
    expect((await verify()).out).not.toMatch(/etcd-unwell|api-not-writable/);
    await fill();
    await typeAdvice("fault etcd-full: e()", reported(full, freshFolder()), asRoot);
    expect((await verify()).out).not.toMatch(/etcd-unwell|api-not-writable/);
    const removed = reported("the member has been permanently removed from the cluster");
    expect(await typeAdvice("fault member-removed: ETCDCTL_API=3", removed, asRoot)).toMatch(
      /started \| +m1 /,
    );
  });

  it("about a request that the API refuses", async () => {
    const [scheduler, other] = [await clientOf("/etc/kubernetes/scheduler.conf"), await clientOf(stranger)];
    onTestFinished(() => [scheduler, other].forEach((one) => one.close()));
    const forbidden = failureOf(() => scheduler.list("/api/v1/secrets"));
    expect(
      await typeAdvice("error api-refused: kubectl", forbidden, { ...asAdmin, exits: { kubectl: 1 } }),
    ).toMatch(/^no\n/);
    expect(
      await typeAdvice(
        "error api-refused: kubectl",
        failureOf(() => kube.list("/apis/apps/v1/things")),
        asRoot,
      ),
    ).toContain("deployments");
    expect(
      await typeAdvice(
        "error api-refused: perennial inspect",
        failureOf(() => other.list(pods)),
        asRoot,
      ),
    ).toContain("kubernetes");
    const large = failureOf(() => kube.text("/version", { limitBytes: 10 }));
    expect(Number(await typeAdvice("error api-answer-too-large: kubectl", large, asRoot))).toBe(
      (await kube.text("/version")).length,
    );
  });

  it("about a Job that no node takes, and one without its image", async () => {
    const containers = [
      { name: "c", image: imageName, imagePullPolicy: "Never", command: ["sh", "-c", "exit 0"] },
    ];
    const started = async (name: string, where: object, pace: number) => {
      const spec = {
        template: { spec: { ...where, containers, hostNetwork: true, restartPolicy: "Never" } },
      };
      const job = await create("/apis/batch/v1/namespaces/default/jobs", name, { spec });
      await expect
        .poll(async () => JSON.stringify(await kube.list(pods, { labelSelector: `job-name=${name}` })), {
          interval: 500,
        })
        .toContain("PodScheduled");
      const timer = { elapsedMs: () => performance.now() * pace, sleep: (ms: number) => sleep(ms) };
      return failureOf(() =>
        followJob(kube, job, { timer, signal: AbortSignal.timeout(90_000), onText: () => {} }),
      );
    };
    const homeless = await started("homeless", { nodeSelector: { no: "where" } }, 60);
    expect(await typeAdvice("error job-not-started: kubectl", homeless, asAdmin)).toContain(
      "FailedScheduling",
    );
    onTestFinished(async () => {
      await must(`ctr -n k8s.io images rm ${imageName} $(ctr -n k8s.io images ls -q 'name~=perennial-test')`);
    });
    const fill = { FILE: buildImage(freshFolder(), programPath("busybox")) };
    await typeAdvice("error job-not-started: ctr", await started("bare", { nodeName: "m1" }, 1), {
      ...asRoot,
      fill,
    });
    await must("kubectl wait --for condition=complete --timeout 90s job/bare");
  });

  it("by diagnose about objects of the cluster", async () => {
    await must(`set -e; kubectl create namespace istio-system; kubectl create namespace tke
        kubectl -n istio-system create secret generic demo-kube-certs --from-file ${pki("/", "apiserver.crt")}
        kubectl -n tke create deployment tke-platform-api --image ${etcdImage} --replicas 0`);
    await create("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", "guard");
    await create(pods, "calico", {
      metadata: { name: "calico", labels: { "k8s-app": "calico-node" } },
      spec: { schedulerName: "none", containers: [{ name: "c", image: etcdImage }] },
    });
    const webhook = 'failed calling webhook "guard.example": Post';
    for (const [advice, line, shown] of [
      ["step secrets: kubectl", `Get "https://guard.istio-system.svc:443/": ${unknown}`, "kube-apiserver"],
      ["step webhooks: kubectl", `${webhook} "https://guard.example/": ${unknown}`, "guard"],
      [
        "fault webhook-silent: kubectl",
        `${webhook} "https://guard.example/": no endpoints available`,
        "guard",
      ],
      ["step oldest-pods: kubectl", "[invalid bearer token, service account token has expired]", "calico"],
      [
        "step nodes: kubectl",
        `authentication.go:63] "Unable to authenticate the request" err="verifying certificate SN=77, SKID=, AKID= failed: x509: certificate has expired or is not yet valid"`,
        "m1",
      ],
      ["step identity: kubectl", "getting credentials: exec: executable oci failed", "token: REDACTED"],
      [
        "step requestheader: kubectl",
        "x509: subject with cn=proxy is not in the allowed list",
        "requestheader-allowed-names",
      ],
      [
        "step kubelet-access: kubectl",
        "Forbidden (user=api, verb=get, resource=nodes, subresource=proxy)",
        "kubelet",
      ],
      ["step plugin-pods: kubectl", "error getting ClusterInformation: connection is unauthorized", "calico"],
      ["step mesh: kubectl", "MspiderHostedKubeAPICertExpiration demo-hosted-apiserver", "kube-apiserver"],
      ["step meshes: kubectl", "MspiderHostedKubeAPICertExpiration", "demo-kube-certs"],
      ["step restart-platform: kubectl", "tke-platform-api NET::ERR_CERT_DATE_INVALID", "restarted"],
    ] as const)
      expect(await typeAdvice(advice, reported(line), asRoot), advice).toContain(shown);
  });

  it("about requests that wait, and the rights of an organization", async () => {
    const request = await must(
      "openssl req -new -newkey ed25519 -nodes -keyout /dev/null -subj /CN=w1 | base64 -w0",
    );
    await create("/apis/certificates.k8s.io/v1/certificatesigningrequests", "w1", {
      spec: { request, signerName: "example.org/none", usages: ["client auth"] },
    });
    expect(
      await typeAdvice("step requests: kubectl", reported("Certificate request was not signed"), asRoot),
    ).toMatch(/w1 .*Pending/);
    const root = await controlPlane({ issuedAt });
    await breaks["the kubelet's rotation is overdue"]!(root);
    await replacePair(root, "apiserver-kubelet-client", {
      ...apiserverLeaf,
      commonName: "kube-apiserver-kubelet-client",
      organizations: ["system:monitoring"],
      usages: ["clientAuth"],
      authority: authorityIn(root, "ca"),
    });
    expect(await typeAdvice("finding rotation-overdue: kubectl", await checked(root), asAdmin)).toMatch(
      /w1 .*Pending/,
    );
    expect(
      await typeAdvice("finding organization-unexpected: kubectl", await checked(root), asAdmin),
    ).toContain("ClusterRole/system:monitoring");
  });

  it("about an administrator of 1.29 whose group is not bound", async () => {
    const superAdmin = "/etc/kubernetes/super-admin.conf";
    const nodes = `kubectl --kubeconfig ${superAdmin} --as kubernetes-admin --as-group kubeadm:cluster-admins get nodes`;
    // Before 1.29 there is no super-admin.conf, and admin.conf needs no binding.
    if (existsSync(superAdmin)) await must("kubectl delete clusterrolebinding kubeadm:cluster-admins");
    else await must(`cp ${admin} ${superAdmin}`);
    await typeAdvice("fault admin-unbound: kubectl", reported((await asAdmin.shell(nodes)).err), asRoot);
    expect(await must(nodes)).toContain("m1");
  });

  it("about a node that cannot join, or has lost its login", async () => {
    // kubeadm asks the internet for the newest version: a closed port of ours is its proxy.
    const [port] = await freePorts(1);
    const offline = `export HTTPS_PROXY=127.0.0.1:${port} NO_PROXY=${new URL(kube.server).hostname}; unset KUBECONFIG`;
    const isOld = (await must("kubeadm version -o short")).startsWith("v1.20.");
    const shell = (command: string) =>
      asRoot.shell(
        `${offline}; ${isOld ? command.replace("kubeadm kubeconfig", "kubeadm alpha kubeconfig") : command}`,
      );
    const joining = await typeAdvice(
      "step join: kubeadm",
      reported("cannot create certificate signing request: Unauthorized"),
      { shell },
    );
    await must(`kubectl --kubeconfig ${stranger} ${/--token \S+/.exec(joining)?.[0]} get --raw /api`);
    await typeAdvice("step join: kubeadm", reported('Secret "kubeadm-certs" was not found'), { shell });
    await must("kubectl -n kube-system get secret kubeadm-certs");

    const worker = freshFolder();
    await must(
      `cd ${worker}; mkdir -p etc/kubernetes/pki var/lib/kubelet; echo w1 > etc/hostname; cp ${pki("/", "ca.crt")} etc/kubernetes/pki; cp /var/lib/kubelet/config.yaml var/lib/kubelet`,
    );
    await typeAdvice("finding kubeconfig-missing: kubectl", await checked(worker), { shell });
    await shell(`install -m 0600 kubelet-w1.conf ${worker}/etc/kubernetes/kubelet.conf`);
    expect(await checked(worker)).toMatchObject({ code: 0 });
    await must(`kubectl --kubeconfig ${worker}/etc/kubernetes/kubelet.conf get services`);
  });
});
