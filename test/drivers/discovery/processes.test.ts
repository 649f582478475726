// Discovery of certificates from units, containers, argument files and other static pods. Unreadable files are
// reported.
import { execFileSync } from "node:child_process";
import {
  chmodSync,
  chownSync,
  cpSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { describe, expect, it } from "vitest";
import { checkResult } from "../../../src/app/queries/check/check-result.ts";
import { gather } from "../../../src/app/snapshot/gather.ts";
import { isFixedByRenewal } from "../../../src/core/checks/fixed-by-renewal.ts";
import { parseRunning } from "../../../src/core/formats/running-commands.ts";
import type { CheckResult } from "../../../src/core/model/checks/check.ts";
import type { ConfiguredProcess, RunningCommand } from "../../../src/core/model/cluster/processes.ts";
import { buildPlan } from "../../../src/core/plan/renew/build.ts";
import { running as runningScript } from "../../../src/core/shell/shell.gen.ts";
import { listRunningCommands } from "../../../src/drivers/runtime/running-commands.ts";
import { renderFindingGroups } from "../../../src/report/text/checks/finding-text.ts";
import {
  checked,
  choice,
  controlPlane,
  day,
  edit,
  factsOf,
  issuedAt,
  nodeAt,
  pki,
  today,
} from "../../support/control-plane.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { fakeLiveScan } from "../../support/live-facts.ts";
import { needs } from "../../support/prerequisites.ts";
import { renewRequest } from "../../support/renew-request.ts";
import { gatherLive } from "../../support/snapshots.ts";

const afterTheEnd = issuedAt + 366 * day;

function put(root: string, path: string, text: string | Uint8Array): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text, { mode: 0o600 });
}

/** Control-plane certificates in a custom directory, without any kubeadm files. */
async function byHand(directory = "srv/k8s"): Promise<string> {
  const root = freshFolder();
  const made = await controlPlane();
  for (const name of ["ca.crt", "apiserver.crt", "apiserver.key"])
    put(root, `${directory}/${name}`, readFileSync(pki(made, name)));
  return root;
}

async function processesOf(root: string): Promise<readonly ConfiguredProcess[]> {
  return (await factsOf(root)).inventory.nodes[0]?.processes ?? [];
}

const rows = ({ certificates }: CheckResult): readonly unknown[] =>
  certificates.map(({ path, origin }) => [path, origin.field]);
const lines = ({ findings }: CheckResult): readonly string[] =>
  findings.map(({ severity, code, name }) => `${severity} ${code} ${name}`);

const serving = "--tls-cert-file=/srv/k8s/apiserver.crt --tls-private-key-file=/srv/k8s/apiserver.key";

describe("an API server that is not a static pod", () => {
  // https://github.com/kelseyhightower/kubernetes-the-hard-way/issues/711
  it("has its certificates listed when run by a unit, and is reported once they have expired", async () => {
    const root = await byHand();
    const unit = `[Service]\nExecStart=/usr/local/bin/kube-apiserver \\\n  ${serving} \\\n  --client-ca-file=/srv/k8s/ca.crt\n`;
    put(root, "etc/systemd/system/kube-apiserver.service", unit);
    const reported = await checked(root);
    expect(rows(reported)).toEqual([["/srv/k8s/apiserver.crt", "--tls-cert-file"]]);
    expect(reported.authorities.map(({ path }) => path)).toEqual(["/srv/k8s/ca.crt"]);
    expect(lines(await checked(root, afterTheEnd))).toContain("critical certificate-expired apiserver");
  });

  // The units of the CentOS packages: https://github.com/derek0377/k8s/issues/24
  it("may have its flags in an environment file", async () => {
    const root = await byHand();
    put(root, "etc/kubernetes/apiserver", `KUBE_API_ARGS="${serving}"\n`);
    put(
      root,
      "usr/lib/systemd/system/kube-apiserver.service",
      "[Service]\nEnvironmentFile=-/etc/kubernetes/config\nEnvironmentFile=-/etc/kubernetes/apiserver\nExecStart=/usr/bin/kube-apiserver $KUBE_LOGTOSTDERR $KUBE_API_ARGS\n",
    );
    const { certificates } = await checked(root);
    expect(certificates.map(({ path, origin }) => [path, origin.source])).toEqual([
      ["/srv/k8s/apiserver.crt", "/etc/kubernetes/apiserver"],
    ]);
  });

  it("is found under any unit name if the unit is enabled, as is the kubelet", async () => {
    const root = await byHand();
    const unit = (name: string, command: string): void => {
      put(root, `usr/lib/systemd/system/${name}.service`, `[Service]\nExecStart=/opt/${command}\n`);
      const links = join(root, "etc/systemd/system/multi-user.target.wants");
      mkdirSync(links, { recursive: true });
      symlinkSync(`/usr/lib/systemd/system/${name}.service`, join(links, `${name}.service`));
    };
    unit("fjord-api", `kube-apiserver ${serving}`);
    unit("fjord-node", "kubelet --config=/srv/k8s/node.yaml");
    for (const ending of ["crt", "key"])
      put(root, `srv/k8s/node.${ending}`, readFileSync(join(root, `srv/k8s/apiserver.${ending}`)));
    const served = "tlsCertFile: /srv/k8s/node.crt\ntlsPrivateKeyFile: /srv/k8s/node.key\n";
    put(root, "srv/k8s/node.yaml", `kind: KubeletConfiguration\nport: 12345\n${served}`);
    expect(rows(await checked(root))).toEqual([
      ["/srv/k8s/apiserver.crt", "--tls-cert-file"],
      ["/srv/k8s/node.crt", "tlsCertFile"],
    ]);
    const { live } = await gatherLive(nodeAt(root), choice, { at: today });
    const kubelet = live.processes.find(({ consumer }) => consumer === "kubelet");
    expect([kubelet?.unit, kubelet?.endpoints[0]?.endpoint.port]).toEqual(["fjord-node.service", 12345]);
  });

  it(
    "is reported with the source of its certificate, without advising a renewal that would be refused",
    needs("root"),
    async () => {
      const root = await byHand();
      put(root, "srv/k8s/apiserver.key", readFileSync(pki(await controlPlane(), "front-proxy-client.key")));
      // A flags file named *.conf next to the kubeconfigs must not be reported as a broken kubeconfig.
      put(root, "etc/kubernetes/kube-apiserver.conf", `KUBE_APISERVER_OPTS="--v=2 \\\n  ${serving}"\n`);
      put(
        root,
        "etc/systemd/system/kube-apiserver.service",
        "[Service]\nEnvironmentFile=/etc/kubernetes/kube-apiserver.conf\nExecStart=/opt/kube-apiserver $KUBE_APISERVER_OPTS\n",
      );
      const { findings, nodes } = await checked(root);
      expect(findings.map((one) => [one.code, isFixedByRenewal(one)])).toEqual([
        ["key-does-not-match", false],
      ]);
      const [reported] = renderFindingGroups(findings, { at: today, nodes, root }, "en");
      expect(reported?.next.join("\n")).not.toContain("perennial renew");
      expect(reported?.next.at(-1)).toContain(
        "referenced by --tls-cert-file in /etc/kubernetes/kube-apiserver.conf",
      );
    },
  );

  it(
    "may be started by a script with its own variables, or in a container that mounts only some of its files",
    needs("root"),
    async () => {
      const root = await byHand();
      put(root, "etc/systemd/system/master.service", "[Service]\nExecStart=/opt/k8s/bin/start.sh\n");
      put(
        root,
        "opt/k8s/bin/start.sh",
        '#!/bin/bash\nPKI=/srv/k8s\nexec /opt/k8s/bin/kube-apiserver --tls-cert-file "$PKI/apiserver.crt" >> /var/log/api.log 2>&1\n',
      );
      expect(rows(await checked(root))).toEqual([["/srv/k8s/apiserver.crt", "--tls-cert-file"]]);
      put(
        root,
        "etc/systemd/system/master.service",
        "[Service]\nExecStart=/usr/bin/docker run -v /srv/k8s:/pki:ro hyperkube:v1.15.3 /hyperkube kube-apiserver --tls-cert-file=/pki/apiserver.crt --etcd-certfile=/data/etcd.crt\n",
      );
      const inContainer = await checked(root);
      expect(rows(inContainer)).toEqual([["/srv/k8s/apiserver.crt", "--tls-cert-file"]]);
      const [unread] = inContainer.findings;
      expect(unread?.params).toMatchObject({ path: "/data/etcd.crt", isHidden: true });
      const [reported] = renderFindingGroups(inContainer.findings, { at: today, nodes: ["m1"], root }, "en");
      expect(reported?.next.join()).not.toContain("ls -l");
    },
  );

  // https://github.com/flix-tech/vagrant-kubernetes/issues/16
  it("may have a self-generated certificate, which also expires after a year", async () => {
    const root = await byHand("var/lib/kubernetes");
    const unit = "[Service]\nExecStart=/usr/bin/hyperkube apiserver --cert-dir=/var/lib/kubernetes\n";
    put(root, "etc/systemd/system/master.service", unit);
    expect(rows(await checked(root))).toEqual([["/var/lib/kubernetes/apiserver.crt", "--cert-dir"]]);
  });

  // https://github.com/docker/for-mac/issues/6765: paths in the container differ from those on the node.
  it("has its certificate paths resolved through its container's mounts", async () => {
    const root = await byHand();
    const container = {
      Name: "/kube-apiserver",
      Path: "/opt/rke-tools/entrypoint.sh",
      Args: ["kube-apiserver", "--tls-cert-file=/run/config/pki/apiserver.crt"],
      MountPoints: { "/run/config/pki": { Source: "/srv/k8s", Destination: "/run/config/pki" } },
    };
    put(root, "var/lib/docker/containers/0a1b/config.v2.json", JSON.stringify(container));
    expect(rows(await checked(root))).toEqual([["/srv/k8s/apiserver.crt", "--tls-cert-file"]]);
  });

  it("has its referenced files followed, and missing ones reported", needs("root"), async () => {
    const root = await byHand();
    const flags =
      "--egress-selector-config-file=/srv/k8s/egress.yaml --authorization-config=/srv/k8s/gone.yaml";
    put(
      root,
      "etc/systemd/system/kube-apiserver.service",
      `[Service]\nExecStart=/bin/kube-apiserver ${flags}\n`,
    );
    put(
      root,
      "srv/k8s/egress.yaml",
      "kind: EgressSelectorConfiguration\negressSelections:\n- name: cluster\n  connection:\n    transport:\n      tcp:\n        tlsConfig:\n          caBundle: /srv/k8s/ca.crt\n          clientCert: /srv/k8s/apiserver.crt\n          clientKey: /srv/k8s/apiserver.key\n",
    );
    const [apiserver] = await processesOf(root);
    expect(apiserver?.files.map(({ role, path, key }) => [role, path, key])).toEqual([
      ["authority", "/srv/k8s/ca.crt", null],
      ["certificate", "/srv/k8s/apiserver.crt", "/srv/k8s/apiserver.key"],
    ]);
    const result = await checked(root);
    expect(lines(result)).toEqual(["warning named-unread srv/k8s/gone.yaml"]);
    for (const lang of ["en", "zh"] as const) {
      const reported = renderFindingGroups(result.findings, result, lang).flatMap(({ next }) => next);
      expect(reported.filter((line) => /ls -l|perennial inspect/.test(line))).toEqual([]);
    }
  });
});

describe("a node without an API server", () => {
  // https://github.com/kelseyhightower/standalone-kubelet-tutorial/issues/6
  it(
    "lists the serving certificate of a standalone kubelet, and reports no kubeadm file as missing",
    needs("root"),
    async () => {
      const root = freshFolder();
      put(root, "etc/systemd/system/kubelet.service", "[Service]\nExecStart=/usr/bin/kubelet --v=2\n");
      const made = await controlPlane();
      for (const ending of ["crt", "key"])
        put(root, `var/lib/kubelet/pki/kubelet.${ending}`, readFileSync(pki(made, `apiserver.${ending}`)));
      expect(lines(await checked(root))).toEqual([]);
      expect(lines(await checked(root, afterTheEnd))).toEqual(["warning certificate-expired kubelet-server"]);
    },
  );
});

describe("other programs on a control-plane node", () => {
  it("are listed if they authenticate with a copy of its certificates, as an etcd backup does", async () => {
    const root = await controlPlane();
    put(root, "etc/etcd-backup/client.crt", readFileSync(pki(root, "etcd/healthcheck-client.crt")));
    put(
      root,
      "etc/systemd/system/nightly.service",
      "[Service]\nExecStart=/usr/bin/etcdctl --cert /etc/etcd-backup/client.crt --key /etc/etcd-backup/client.key snapshot save /b.db\n",
    );
    expect(rows(await checked(root))).toContainEqual(["/etc/etcd-backup/client.crt", "--cert"]);
  });

  // https://github.com/open-policy-agent/gatekeeper/pull/2359
  it("include webhooks, whose client credentials are found through the API server's configuration", async () => {
    const root = await controlPlane();
    const directory = "etc/kubernetes/pki/admission";
    const flag = `--admission-control-config-file=/${directory}/config.yaml`;
    edit(
      root,
      "etc/kubernetes/manifests/kube-apiserver.yaml",
      "- --secure-port",
      `- ${flag}\n    - --secure-port`,
    );
    put(
      root,
      `${directory}/config.yaml`,
      "kind: AdmissionConfiguration\nplugins:\n- name: PodSecurity\n  path: security.yaml\n- name: ValidatingAdmissionWebhook\n  path: webhooks.yaml\n",
    );
    put(root, `${directory}/security.yaml`, "kind: PodSecurityConfiguration\n");
    const webhook = `/${directory}/login.kubeconfig`;
    put(
      root,
      `${directory}/webhooks.yaml`,
      `kind: WebhookAdmissionConfiguration\nkubeConfigFile: ${webhook}\n`,
    );
    put(root, `${directory}/login.kubeconfig`, readFileSync(join(root, "etc/kubernetes/admin.conf")));
    const result = await checked(root);
    expect(rows(result)).toContainEqual([webhook, "kubeConfigFile"]);
    expect(lines(result).filter((line) => line.includes("unread"))).toEqual([]);
  });
});

describe("additional static pods", () => {
  // https://github.com/kubernetes/website/issues/45758
  it("cause a warning if they are manifest copies, and are listed if they use a kubeconfig", async () => {
    const root = await controlPlane();
    const manifests = join(root, "etc/kubernetes/manifests");
    cpSync(join(manifests, "kube-apiserver.yaml"), join(manifests, "kube-apiserver.yaml-bak"));
    const pod =
      "apiVersion: v1\nkind: Pod\nmetadata:\n  name: kube-vip\nspec:\n  containers:\n  - name: kube-vip\n    image: kube-vip:v0.8.9\n    args: [manager]\n    volumeMounts:\n    - {name: k, mountPath: /etc/kubernetes/admin.conf}\n  volumes:\n  - name: k\n    hostPath: {path: /etc/kubernetes/super-admin.conf}\n";
    put(root, "etc/kubernetes/manifests/kube-vip.yaml", pod);
    expect(lines(await checked(root))).toContain(
      "warning manifest-copied /etc/kubernetes/manifests/kube-apiserver.yaml-bak",
    );
    const late = await checked(root, afterTheEnd);
    expect(late.findings.find(({ code }) => code === "pod-loses-certificate")?.params).toMatchObject({
      pod: "kube-vip",
      certificate: "super-admin.conf",
      holdsAddress: true,
    });
  });

  it("are reported as missing if the API server needs them, with the location of a moved etcd manifest", async () => {
    const root = await controlPlane();
    const manifest = "etc/kubernetes/manifests/etcd.yaml";
    mkdirSync(join(root, "var/lib/etcd/member"), { recursive: true });
    mkdirSync(join(root, "root/old"), { recursive: true });
    renameSync(join(root, manifest), join(root, "root/old/etcd.yaml"));
    const missing = async (): Promise<unknown> =>
      (await checked(root)).findings.find(({ code }) => code === "manifest-missing")?.params;
    expect(await missing()).toEqual({
      component: "etcd",
      path: `/${manifest}`,
      neededBy: "/etc/kubernetes/manifests/kube-apiserver.yaml",
      found: "/root/old/etcd.yaml",
    });
    rmSync(join(root, "root/old"), { recursive: true });
    expect(await missing()).toMatchObject({ found: null });
  });

  it.each([
    ["kube-scheduler", "scheduler.conf"],
    ["kube-controller-manager", "controller-manager.conf"],
  ])("are reported as missing if %s has no manifest but still has %s", async (component, kubeconfig) => {
    const root = await controlPlane();
    const missing = async (): Promise<unknown[]> =>
      (await checked(root)).findings.filter(({ code }) => code === "manifest-missing");
    mkdirSync(join(root, "root"), { recursive: true });
    renameSync(
      join(root, `etc/kubernetes/manifests/${component}.yaml`),
      join(root, `root/${component}.yaml`),
    );
    expect(await missing()).toMatchObject([
      { severity: "critical", params: { component, found: `/root/${component}.yaml` } },
    ]);
    rmSync(join(root, "etc/kubernetes", kubeconfig));
    expect(await missing()).toEqual([]);
  });
});

describe("a control-plane node without any manifest", () => {
  const components = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];
  const missingIn = async (root: string): Promise<readonly unknown[]> =>
    (await checked(root)).findings.flatMap((one) =>
      one.code === "manifest-missing" ? [[one.params.component, one.params.found]] : [],
    );

  async function moved(directory: string, etcdData: string | null): Promise<string> {
    const root = await controlPlane();
    const manifests = join(root, "etc/kubernetes/manifests");
    if (etcdData !== null) {
      mkdirSync(join(root, etcdData, "member"), { recursive: true });
      const etcd = readFileSync(join(manifests, "etcd.yaml"), "utf8");
      put(root, "etc/kubernetes/manifests/etcd.yaml", etcd.replaceAll("/var/lib/etcd", etcdData));
    }
    mkdirSync(join(root, "root"), { recursive: true });
    renameSync(manifests, join(root, directory));
    mkdirSync(manifests);
    return root;
  }

  it.each([
    ["/root/manifests-tmp", "/var/lib/etcd"],
    ["/etc/kubernetes/manifests.bak", "/data/etcd"],
  ])("has all of them reported in %s, with etcd's data in %s", async (directory, etcdData) => {
    expect(await missingIn(await moved(directory, etcdData))).toEqual(
      components.map((name) => [name, `${directory}/${name}.yaml`]),
    );
  });

  it.each([
    ["the API server's certificate", ["pki/apiserver.crt", "pki/apiserver.key"]],
    ["the kubeconfigs", ["pki/apiserver.crt", "admin.conf", "controller-manager.conf", "scheduler.conf"]],
  ])(
    "has all of them reported, and its files recreated, if a manual renewal has also removed %s",
    async (_, files) => {
      const root = await moved("/root/m", "/var/lib/etcd");
      for (const file of files) rmSync(join(root, "etc/kubernetes", file));
      expect(await missingIn(root)).toEqual(components.map((name) => [name, `/root/m/${name}.yaml`]));

      const { facts } = await fakeLiveScan(root, today, "m1");
      const { guards } = buildPlan(facts, renewRequest, { toolVersion: "0", root: "/" });
      expect(guards.flatMap(({ use, address }) => (use === "written" ? address : []))).toEqual(
        expect.arrayContaining(files.map((file) => `file:m1:/etc/kubernetes/${file}`)),
      );
    },
  );

  it("is not given a manifest that every user can write", async () => {
    const root = await moved("/root/m", "/var/lib/etcd");
    chmodSync(join(root, "root/m/kube-apiserver.yaml"), 0o666);
    expect(await missingIn(root)).toEqual([["kube-apiserver", null]]);
  });

  it("is not given another user's manifest", needs("root"), async () => {
    const root = await moved("/tmp", "/var/lib/etcd");
    chownSync(join(root, "tmp/kube-apiserver.yaml"), 1000, 1000);
    expect(await missingIn(root)).toEqual([["kube-apiserver", null]]);
  });

  it("does not need etcd's manifest if it has no member's data", async () => {
    expect(await missingIn(await moved("/root/m", null))).toEqual(
      components.slice(1).map((name) => [name, `/root/m/${name}.yaml`]),
    );
  });

  it.each([
    ["is reported if they were deleted and etcd has run", "/var/lib/etcd", [["kube-apiserver", null]]],
    ["is not reported if nothing shows that it has run", null, []],
  ])("%s", async (_, etcdData, expected) => {
    const root = await moved("/root/m", etcdData);
    rmSync(join(root, "root/m"), { recursive: true });
    expect(await missingIn(root)).toEqual(expected);
  });
});

describe("the kubelet", () => {
  it("uses the serving certificate from a --config-dir file, unless flags override it", async () => {
    const root = await controlPlane();
    put(root, "etc/tls/a.crt", readFileSync(pki(root, "apiserver.crt")));
    put(root, "etc/kubelet.d/10-tls.conf", "kind: KubeletConfiguration\ntlsCertFile: /etc/tls/a.crt\n");
    put(root, "etc/default/kubelet", "KUBELET_EXTRA_ARGS=--config-dir=/etc/kubelet.d\n");
    const server = async (): Promise<unknown> =>
      (await checked(root)).certificates.find(({ name }) => name === "kubelet-server");
    expect(await server()).toMatchObject({
      path: "/etc/tls/a.crt",
      origin: { source: "/etc/kubelet.d/10-tls.conf", field: "tlsCertFile" },
    });
    const flags = "--config-dir=/etc/kubelet.d --tls-cert-file=/etc/kubernetes/pki/apiserver.crt";
    put(root, "etc/default/kubelet", `KUBELET_EXTRA_ARGS="${flags}"\n`);
    expect(await server()).toMatchObject({ path: "/etc/kubernetes/pki/apiserver.crt" });
  });

  // https://github.com/kubernetes/kubernetes/issues/78758: a key in the wrong case leaves rotation off.
  it("is reported before its certificate expires if rotation is disabled", async () => {
    const root = await controlPlane();
    put(root, "var/lib/kubelet/config.yaml", "kind: KubeletConfiguration\nRotateCertificates: true\n");
    expect(lines(await checked(root, issuedAt + 340 * day))).toEqual(
      expect.arrayContaining([
        "warning certificate-expiring kubelet.conf",
        "warning rotation-off kubelet.conf",
      ]),
    );
    edit(root, "var/lib/kubelet/config.yaml", "RotateCertificates", "rotateCertificates");
    expect(lines(await checked(root, today)).filter((line) => line.includes("rotation"))).toEqual([]);
  });
});

describe("a manually started process", () => {
  const flags =
    "--tls-cert-file=pki/apiserver.crt --client-ca-file /srv/k8s/ca.crt --etcd-certfile=/srv/gone.crt";

  /** Creates a fake /proc entry. */
  function process(root: string, pid: number, words: string, group = "/user.slice/session-3.scope"): void {
    put(root, `proc/${pid}/cmdline`, `${words.replaceAll(" ", "\0")}\0`);
    put(root, `proc/${pid}/cgroup`, `0::${group}\n`);
    put(root, `proc/${pid}/environ`, "DB_PASSWORD=swordfish\0ETCD_KEY_FILE=/srv/k8s/apiserver.key\0");
    symlinkSync("/srv/k8s/..", join(root, `proc/${pid}/cwd`));
  }

  const lookedAt = async (root: string): Promise<CheckResult> => {
    const running = async (): Promise<readonly RunningCommand[]> =>
      Promise.resolve(listRunningCommands(join(root, "proc")));
    const { facts } = await gather({ ...nodeAt(root), running }, choice, today);
    return checkResult(facts, { withinMs: 30 * day, root });
  };

  it("has the certificates from its flags listed, with a warning for unreadable ones", async () => {
    const root = await byHand();
    process(root, 812, `/opt/bin/kube-apiserver ${flags.replace("=pki", "=k8s")}`);
    const result = await lookedAt(root);
    expect(rows(result)).toEqual([
      ["/srv/gone.crt", "--etcd-certfile"],
      ["/srv/k8s/apiserver.crt", "--tls-cert-file"],
      ["/srv/k8s/ca.crt", "--client-ca-file"],
    ]);
    expect(result.certificates[0]?.origin.source).toBe("/proc/812/cmdline");
    expect(result.worst).toBe("critical");
  });

  it("is attributed to its unit if it has one, and ignored if it runs in a pod or is an interpreter with that name", async () => {
    const root = await byHand();
    put(
      root,
      "etc/systemd/system/kube-apiserver.service",
      `[Service]\nExecStart=/bin/kube-apiserver ${serving}\n`,
    );
    process(root, 1, `/bin/kube-apiserver ${serving}`, "/system.slice/kube-apiserver.service");
    process(root, 2, `kube-scheduler --kubeconfig=/srv/pod.conf`, "/kubepods/burstable/pod1/a");
    process(root, 3, `kubelet /opt/lab.js --kubeconfig=/srv/lab.conf`);
    process(root, 4, `tail -f /var/log/kube-apiserver.log`);
    expect((await lookedAt(root)).certificates.map(({ origin }) => origin.source)).toEqual([
      "/etc/systemd/system/kube-apiserver.service",
    ]);
  });

  it("is found identically by the remote script, which collects no other environment variables", () => {
    const root = freshFolder();
    process(root, 812, `/opt/bin/kube-apiserver ${flags}`, "/system.slice/runit.service");
    process(root, 813, "/hyperkube kubelet --config=/srv/a.yaml", "/kubepods/pod1");
    process(root, 814, "etcd --name m1");
    const script = `${runningScript.replaceAll("/proc/", `${root}/proc/`)}\nrunning\n`;
    const text = execFileSync("sh", ["-c", script], { encoding: "utf8" });
    expect(parseRunning(text)).toEqual(listRunningCommands(join(root, "proc")));
    expect(parseRunning(text).map(({ pid, unit }) => [pid, unit])).toEqual([
      [812, "runit.service"],
      [814, null],
    ]);
    expect(text).not.toContain("swordfish");
  });
});
