// Writes configuration/ of the fixture: files that use every configuration key, and profile files. The release must accept each of them.
import { join } from "node:path";
import { type ConfigurationReaders, readConfiguration } from "../configuration.ts";
import { type Release, run, write } from "./release.ts";

const hash = `$2y$10$${"a".repeat(53)}`;

const files: Readonly<Record<string, string>> = {
  "cluster-nodes.yaml": `apiVersion: perennial/v1
kind: Cluster
name: production
profile: kubeadm
set: {pkiDir: /data/pki}
ssh: {config: ssh_config, user: ops, port: 22, identityFile: key, jump: bastion, sudo: true, sudoPasswordFile: password}
nodes:
- {name: m1, local: true, roles: [control-plane, etcd]}
- {name: m2, address: 192.0.2.12}
- {name: m3, ssh: "root@192.0.2.13:2222"}
- {name: m4, root: copies/m4}
- name: w1
  roles: [worker]
  ssh: {host: w1.example, user: ops, port: 2222, identityFile: other, jump: gate, sudo: true, sudoPasswordFile: password}
upkeep:
  renew: alone
  authorities: [etcd-ca]
  before: 25%
  afterCrash: resume
  windows: [{days: [sat, sun], from: "02:00", to: "05:00", zone: Asia/Shanghai}]
`,
  "cluster-hosted.yaml": `apiVersion: perennial/v1
kind: Cluster
name: mesh
profile: hosted-mesh
set: {mesh: demo, namespace: istio-system}
kubeconfig: kube/management
context: management
upkeep: {renew: ask, before: 30d, afterCrash: wait}
`,
  "cluster-policy.yaml": `apiVersion: perennial/v1
kind: Cluster
name: business
profile: tkestack
labels: {env: prod, example.com/team: payments}
validity: 730d
copies: [secret/monitoring/etcd-client]
globalCluster: {kubeconfig: kube/global, context: global}
nodes: [{name: m1, local: true}]
renewalPolicy: {renew: auto, authorities: [etcd-ca], before: 45d, afterCrash: wait, windows: [{from: "22:00", to: "02:00"}]}
`,
  "cluster-approvals.yaml": `apiVersion: perennial/v1
kind: Cluster
name: reviewed
requiredApprovals: 2
copies: []
nodes: [{name: m1, local: true}]
renewalPolicy: {renew: manual, kubeletCsrs: auto, before: 720h30m, windows: [{days: [Sat], from: "22:00", to: "24:00"}]}
`,
  "cluster-site.yaml": `apiVersion: perennial/v1
kind: Cluster
name: hardened
ssh: {user: ops, sudo: true, asInvokingUser: true}
acceptUncheckedBackends: true
loadBalancer: {pause: 60s, removeBackend: drain $NODE_NAME, addBackend: enable $NODE_ADDRESS}
nodes: [{name: m1, local: true}, {name: m2, address: "[2001:db8::12]"}]
`,
  "web-defaults.yaml": `rate_limit: {burst: 100}
`,
  "cluster-kubeconfig.yaml": `apiVersion: perennial/v1
kind: Cluster
name: managed
kubeconfig: kube/managed
context: prod
namespaces: [cert-manager, payments]
selector: team=payments
`,
  "web-oidc.yaml": `basic_auth_users: {wang: "${hash}"}
perennial_roles:
  wang: [{role: approver, selector: "env=staging,site in (bj,sh)"}, {role: viewer}]
perennial_oidc:
  issuer: https://id.example.com
  client_id: perennial
  client_secret_file: oidc-secret
  ca_file: company-ca.crt
  scopes: [profile, email, groups]
  user_claim: email
  groups_claim: groups
  groups: {sre: admin, developers: [{role: approver, selector: env=staging}]}
`,
  "notify-routed.yaml": `receivers:
- {name: on-call, kind: slack, url_file: url, ca_file: company-ca.crt, selector: env=prod, min_severity: warning}
`,
  "web-files.yaml": `tls_server_config:
  cert_file: tls.crt
  key_file: tls.key
  client_auth_type: RequireAndVerifyClientCert
  client_ca_file: ca.crt
  min_version: TLS13
http_server_config: {http2: false, headers: {Strict-Transport-Security: max-age=600}}
basic_auth_users: {wang: "${hash}", li: "${hash}", zhao: "${hash}"}
perennial_roles: {wang: viewer, li: approver, zhao: admin}
rate_limit: {interval: 20ms, burst: 500}
`,
  "web-inline.yaml": `tls_server_config: {cert: PEM, key: PEM, client_ca: PEM, client_auth_type: NoClientCert, min_version: TLS12}
`,
  "notify.yaml": `page: https://perennial.example:9793
receivers:
- {kind: alertmanager, url_file: url, lang: en}
- {kind: dingtalk, url_file: url, secret_file: secret, lang: zh}
- {kind: wecom, url_file: url}
- {kind: feishu, url_file: url, secret_file: secret}
`,
};

const extendedProfile = `id: gateway
extends: kubeadm
params: {gatewayPort: "8443"}
certificates:
- {name: gateway, certificate: /etc/gateway/tls.crt, key: /etc/gateway/tls.key, authority: ca, usages: [serverAuth]}
consumers:
- name: gateway
  unit: gateway.service
  reads: [gateway]
  needs: kube-apiserver
  serves: [{address: "127.0.0.1:{gatewayPort}", certificate: gateway}]
`;

/** The profiles whose copies, as `profile show` prints them, are the starting point of a profile file. */
const copiedProfiles = ["kubeadm", "tkestack", "tos", "units", "hosted-mesh", "karmada"];

/** `readers` are those of the release. */
export async function makeConfiguration(release: Release, readers: ConfigurationReaders): Promise<void> {
  for (const id of ["extended", ...copiedProfiles]) {
    const path = `configuration/profile-${id}.yaml`;
    write(release, path, id === "extended" ? extendedProfile : await run(release, ["profile", "show", id]));
    await run(release, ["profile", "lint", path]);
  }
  for (const [name, text] of Object.entries(files)) {
    write(release, `configuration/${name}`, text);
    readConfiguration(join(release.directory, "configuration", name), readers);
  }
}
