# Transwarp TOS (TDH, TDC): etcd, API server and flannel of all masters share one CA and one certificate, which a manager hands out again.
# Source: Transwarp, "TOS etcd-ca certificate renewal"; see README.md.
id: tos
title: Transwarp TOS

params:
  pkiDir: /srv/kubernetes
  manifestsDir: /opt/kubernetes/manifests-multi
  # What the manager hands out: one folder per version of TOS.
  services: /var/lib/transwarp-manager/master/content/meta/services/TOS
  templates: "{services}/*/templates/gencerts"
  # The file that says where the manager's database is, and who may ask it.
  database: /etc/transwarp-manager/master/db.properties
  rows: "{database}!/transwarp_manager/manager_info"
  # Where the CA's key is, when it lies in none of the usual places.
  etcdCaKey: beside
  # For how long the manager makes certificates from now on.
  expiry: 876000h

recognise:
  - "{pkiDir}/etcd-ca.pem"
  - "{manifestsDir}/tos-etcd.manifest"
  - "{manifestsDir}/tos-apiserver.manifest"
  - "{services}"

# Once the CA is a new one, the manager makes certificates for longer.
settings: [{ file: "{templates}/config.json", name: expiry, from: 87600h, to: "{expiry}" }]

# A manager: what it hands out has to be new before anything is started anew.
distributorFiles: ["{templates}/etcd-ca.pem"]

authorities:
  - name: etcd-ca
    certificate: "{pkiDir}/etcd-ca.pem"
    key: "{pkiDir}/etcd-ca-key.pem"
    givenKey: "{etcdCaKey}"
    directories: ["{templates}", /root/gencerts]
    part: etcd
    renewed: when-due
    flags:
      - { of: etcd, certificate: trusted-ca-file }
      - { of: etcd, certificate: peer-trusted-ca-file }
      - { of: kube-apiserver, certificate: etcd-cafile }

# An empty list of names or organizations takes whatever the certificate has.
certificates:
  - name: etcd-server
    certificate: "{pkiDir}/etcd.pem"
    key: "{pkiDir}/etcd-key.pem"
    authority: etcd-ca
    part: etcd
    shared: true
    validity: as-before
    commonNames: []
    organizations: []
    usages: [serverAuth, clientAuth]
    names: etcd-cluster
    flags: { of: etcd, certificate: cert-file, key: key-file }
  - name: etcd-peer
    certificate: "{pkiDir}/etcd.pem"
    key: "{pkiDir}/etcd-key.pem"
    authority: etcd-ca
    part: etcd
    shared: true
    validity: as-before
    commonNames: []
    organizations: []
    usages: [serverAuth, clientAuth]
    names: etcd-cluster
    flags: { of: etcd, certificate: peer-cert-file, key: peer-key-file }
  - name: apiserver-etcd-client
    certificate: "{pkiDir}/etcd.pem"
    key: "{pkiDir}/etcd-key.pem"
    authority: etcd-ca
    part: etcd-client
    shared: true
    validity: as-before
    commonNames: []
    organizations: []
    usages: [clientAuth]
    flags: { of: kube-apiserver, certificate: etcd-certfile, key: etcd-keyfile }
  - name: manager-info
    certificate: "{rows}/key=etcd.pem/value"
    key: "{rows}/key=etcd-key.pem/value"
    authority: etcd-ca
    part: etcd
    shared: true
    validity: as-before
    optional: true
    commonNames: []
    organizations: []
    usages: [serverAuth, clientAuth]

kubeconfigs: []
copies: { of: [], files: [], scan: [] }
# Copies of the CA that the manager hands out.
scan: ["{rows}/key=etcd-ca.pem/value", "{templates}/*.pem"]
keyPairs: []

# flannel reads the certificates, and so may others: what they mount tells. They are started anew last, one after the other.
dependents: pods

# `movedManifest`: where step 6.2 of the vendor's text leaves a manifest.
consumers:
  - name: etcd
    manifest: "{manifestsDir}/tos-etcd.manifest"
    movedManifest: /opt/kubernetes/tos-etcd.manifest
    reads: [etcd-server, etcd-peer]
  - name: kube-apiserver
    manifest: "{manifestsDir}/tos-apiserver.manifest"
    movedManifest: /opt/kubernetes/tos-apiserver.manifest
    reads: [apiserver-etcd-client]
