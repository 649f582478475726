// Log excerpts as users provide them: partly copied, wrapped by a terminal, or re-encoded by an editor.
import { describe, expect, it } from "vitest";
import { runCli } from "../support/cli.ts";
import { causes, diagnosed } from "../support/diagnosis.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";

const now = Date.UTC(2026, 11, 18, 12);
const expiredLine = (date: string): string =>
  `${date} 10:22:10 m1 kubelet[846]: E1218 10:22:10.975325     846 kubelet_node_status.go:539] "Error updating node status, will retry" err="error getting node \\"m1\\": Get \\"https://192.0.2.11:6443/api/v1/nodes/m1?timeout=10s\\": x509: certificate has expired or is not yet valid: current time 2026-12-18T10:22:10Z is after 2025-11-01T00:00:00Z"`;

describe("a pasted log", () => {
  it("has one cause if the kubelet reports that its certificate has expired", async () => {
    const root = fixture("kubeadm-ha-expired/m2");
    const answer = await diagnosed(
      root,
      "Dec 18 17:33:58 m2 kubelet[15599]: E1218 17:33:58.436269   15599 bootstrap.go:265] part of the existing bootstrap client certificate is expired: 2025-11-01 00:00:00 +0000 UTC",
    );
    expect(causes(answer)[0]).toBe("certificate-expired confirmed");
    expect(answer.diagnoses[0]?.certificates[0]?.name).toBe("kubelet.conf");
    expect(causes(answer).join()).not.toContain("wrong-kubelet-client");
    expect(answer.next.command).toBe(`perennial init --root ${root}`);
  });

  it("is no evidence against other certificates with the expiry date of a kubelet's renewed one", async () => {
    const root = fixture("kubeadm-ha-expired/m2");
    await runCli(["renew", "kubelet.conf", "--yes", "--root", root]);

    const answer = await diagnosed(
      root,
      "Dec 18 17:33:58 m2 kubelet[15599]: E1218 17:33:58.436269   15599 bootstrap.go:265] part of the existing bootstrap client certificate is expired: 2025-11-01 00:00:00 +0000 UTC",
    );

    expect(causes(answer)).toEqual(["certificate-expired confirmed"]);
    expect(JSON.stringify(answer.diagnoses)).not.toContain("same-date");
  });

  it("is attributed to the member that presents another member's certificate", async () => {
    const answer = await diagnosed(
      fixture("kubeadm-valid/m1"),
      '{"level":"warn","ts":"2026-12-18T07:10:00.762Z","caller":"embed/config_logging.go:169","msg":"rejected connection","remote-addr":"192.0.2.13:44769","server-name":"","ip-addresses":["192.0.2.11","127.0.0.1","::1"],"dns-names":["localhost","m1"],"error":"tls: \\"192.0.2.13\\" does not match any of DNSNames [\\"localhost\\" \\"m1\\"]"}',
      now,
    );
    expect(causes(answer)).toEqual(["copied-certificate likely 192.0.2.13"]);
    expect(answer.next.command).toMatch(/ && perennial renew etcd-server etcd-peer -f cluster\.yaml$/);
  });

  it("is attributed to the registry in the lines of a pod description", async () => {
    const text = `Name:         web-6f9b8c7d5-q4wzt
Status:       Pending
Containers:
  web:
    Image:          harbor.example/shop/web:1.4
      Reason:       ImagePullBackOff
Events:
  Type     Reason     Age                From               Message
  ----     ------     ----               ----               -------
  Normal   Pulling    27s (x3 over 68s)  kubelet            Pulling image "harbor.example/shop/web:1.4"
  Warning  Failed     27s (x3 over 68s)  kubelet            Failed to pull image "harbor.example/shop/web:1.4": rpc error: code = Unknown desc = failed to resolve reference "harbor.example/shop/web:1.4": failed to do request: Head "https://harbor.example/v2/shop/web/manifests/1.4": x509: certificate signed by unknown authority
  Warning  Failed     27s (x3 over 68s)  kubelet            Error: ErrImagePull
`;
    const answer = await diagnosed(freshFolder(), text, now);
    expect(causes(answer)).toEqual(["service-certificate likely harbor.example:443"]);
    expect(answer.next.command).toBe("perennial inspect harbor.example:443");
  });

  it("is attributed to the holder of an expired token", async () => {
    const text = ["Token has expired.", "service account token has expired"]
      .map(
        (why) =>
          `E1218 05:11:41.362281       1 authentication.go:63] "Unable to authenticate the request" err="[invalid bearer token, ${why}]"`,
      )
      .join("\n");
    const root = fixture("kubeadm-valid/m1");
    const answer = await diagnosed(root, text, now);
    expect(causes(answer)).toEqual(["credentials-refused likely token-expired"]);
    expect(answer.next.command).toBe(
      `kubectl --kubeconfig ${root}/etc/kubernetes/admin.conf get pods -A --sort-by=.status.startTime`,
    );
  });

  it("leads to the question of who serves a page that a browser rejects", async () => {
    const text =
      "您的连接不是私密连接\n攻击者可能会试图从 192.0.2.11 窃取您的信息（例如：密码、通讯内容或信用卡信息）。\nNET::ERR_CERT_DATE_INVALID\n";
    const answer = await diagnosed(fixture("kubeadm-valid/m1"), text, now);
    expect(causes(answer)).toEqual(["service-certificate likely 192.0.2.11:443"]);
    expect(answer.next.command).toBe("perennial inspect 192.0.2.11:443");
  });

  it("has a name rejoined that a terminal wrapped across two lines", async () => {
    const root = fixture("kubeadm-valid/m1");
    const names =
      "kubernetes, kubernetes.default, kubernetes.default.svc, kubernetes.default.svc.cluster.local, lb.example.internal, m1";
    const line = `E1218 17:34:05.877039   15599 reflector.go:138] k8s.io/client-go/informers/factory.go:134: Failed to watch *v1.Node: failed to list *v1.Node: Get "https://api.corp.example.org:6443/api/v1/nodes?limit=500": x509: certificate is valid for ${names}, not api.corp.example.org`;
    const answer = await diagnosed(root, line.replace(/.{187}/g, "$&\n"), now);
    expect(answer.next.command).toBe(
      `perennial renew apiserver --add-san api.corp.example.org --root ${root}`,
    );
  });

  it("is requested again in full if systemctl elided the middle", async () => {
    const text = `[root@m1 ~]# systemctl status kubelet
● kubelet.service - kubelet: The Kubernetes Node Agent
   Active: activating (auto-restart) (Result: exit-code) since Fri 2026-12-18 17:33:58 CST; 7s ago
 Main PID: 5785 (code=exited, status=255)

Dec 18 17:33:58 m1 kubelet[5785]: E1218 17:33:58.436269    5785 bootstrap.go:265] part of the existing bootstrap cl...00 UTC
Dec 18 17:33:58 m1 systemd[1]: Unit kubelet.service entered failed state.
Hint: Some lines were ellipsized, use -l to show in full.
`;
    const answer = await diagnosed(freshFolder(), text, now);
    expect(causes(answer)).toEqual(["log-shortened likely kubelet"]);
    expect(answer.next.command).toBe("journalctl -u kubelet -n 200 --no-pager | perennial diagnose -");
  });

  it("is not treated as truncated if a line ends in Go's <nil>", async () => {
    const line =
      "Dec 18 10:22:10 m1 kube-apiserver[912]: E1218 10:22:10.975325     912 controller.go:97] Unable to remove endpoints from kubernetes service: StorageError: key not found, Code: 1, Key: /registry/masterleases/192.0.2.11, ResourceVersion: 0, AdditionalErrorMsg: <nil>";
    expect(causes(await diagnosed(freshFolder(), line, now))).toEqual([]);
  });

  it("gives the same result in every language and encoding", async () => {
    const root = fixture("kubeadm-ecdsa-expired/m1");
    const english = await diagnosed(root, expiredLine("Dec 18"), now);
    expect(causes(english)[0]).toBe("certificate-expired confirmed");
    const utf16 = Buffer.from(`\ufeff${expiredLine("Dec 18")}\r\n`, "utf16le");
    for (const log of [expiredLine("12月 18"), expiredLine("18 déc."), utf16]) {
      const answer = await diagnosed(root, log, now);
      expect([causes(answer), answer.next]).toEqual([causes(english), english.next]);
    }
  });
});

it("shows how to pass a log line that was given instead of a file", async () => {
  const root = fixture("kubeadm-ha-expired/m3");
  const line = "x509: certificate has expired or is not yet valid";

  const { err } = await runCli(["diagnose", line, "--root", root]);

  expect(err.trimEnd().split("\n").at(-1)).toContain(
    `printf '%s\\n' '${line}' | perennial diagnose - --root ${root}`,
  );
});
