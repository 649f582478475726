// English: findings about expiry and clocks, and about missing, unreadable or corrupt files.
import { formatDate, spanEn } from "../../time.ts";
import { clockAheadEn } from "../clock-ahead.ts";
import type { FindingMessages } from "../types.ts";
import { kubeletServing } from "./kubelet-serving.ts";

type Codes =
  | "clock-ahead"
  | "certificate-expired"
  | "certificate-expiring"
  | "certificate-not-yet-valid"
  | "authority-expired"
  | "authority-expiring"
  | "authority-not-yet-valid"
  | "outlives-authority"
  | "certificate-missing"
  | "key-missing"
  | "kubeconfig-missing"
  | "authority-missing"
  | "object-unreadable"
  | "link-dangling"
  | "certificate-broken"
  | "file-truncated"
  | "key-broken"
  | "key-encrypted"
  | "kubeconfig-broken"
  | "manifest-broken"
  | "kubelet-config-broken";

export const findingsTime = {
  "clock-ahead": ({ params }) => clockAheadEn(params),
  "certificate-expired": ({ params, at }) =>
    `certificate expired on ${formatDate(params.notAfter)}, ${spanEn(at - params.notAfter)} ago; ${params.kubeletVerification ? kubeletServing.effects[params.isWithheld ? "withheld" : params.kubeletVerification] : "peers refuse it"}`,
  "certificate-expiring": ({ params, at }) =>
    `certificate ends on ${formatDate(params.notAfter)}, in ${spanEn(params.notAfter - at)}; the threshold is ${spanEn(params.withinMs)}`,
  "certificate-not-yet-valid": ({ params, at }) =>
    `certificate is valid only from ${formatDate(params.notBefore)}, ${spanEn(params.notBefore - at)} after this node's clock`,
  "authority-expired": ({ params, at, name }) =>
    `CA ${name} expired on ${formatDate(params.notAfter)}, ${spanEn(at - params.notAfter)} ago; every certificate it signed is refused`,
  "authority-expiring": ({ params, at, name }) =>
    `CA ${name} ends on ${formatDate(params.notAfter)}, in ${spanEn(params.notAfter - at)} (threshold ${spanEn(params.withinMs)}); no certificate below it can last longer`,
  "authority-not-yet-valid": ({ params, at, name }) =>
    `CA ${name} is valid only from ${formatDate(params.notBefore)}, ${spanEn(params.notBefore - at)} after this node's clock`,
  "outlives-authority": ({ params }) =>
    `certificate ends on ${formatDate(params.notAfter)}, after its CA ${params.authority} (${formatDate(params.authorityNotAfter)}); it is worthless from the CA's end on`,
  "certificate-missing": ({ path }) => `certificate file ${path} does not exist`,
  "key-missing": ({ params, name }) =>
    name === "sa"
      ? `service account key ${params.path} does not exist: the API server cannot start again without it`
      : `private key ${params.path} does not exist, the certificate beside it is useless`,
  "kubeconfig-missing": ({ path }) => `kubeconfig ${path} does not exist`,
  "authority-missing": ({ path, name }) =>
    `CA certificate ${path} does not exist; nothing signed by ${name} can be checked or renewed`,
  "object-unreadable": ({ params }) => `${params.path} exists but could not be read: ${params.reason}`,
  "link-dangling": ({ params }) => `${params.path} is a link to ${params.target}, which does not exist`,
  "certificate-broken": ({ params }) =>
    `${params.path} does not hold a readable certificate: ${params.reason}`,
  "file-truncated": ({ params }) =>
    `${params.path} ends in the middle (${params.bytes} bytes): a write was cut off or the disk was full`,
  "key-broken": ({ params, name }) =>
    `${params.path} does not hold a readable ${name === "sa" ? "key" : "private key"}: ${params.reason}`,
  "key-encrypted": ({ params }) =>
    `private key ${params.path} is encrypted (${params.format}); no component of Kubernetes can load it`,
  "kubeconfig-broken": ({ params }) => `kubeconfig ${params.path} cannot be understood: ${params.reason}`,
  "manifest-broken": ({ params }) =>
    `static pod manifest ${params.path} cannot be understood: ${params.reason}; the paths of its certificates are assumed to be kubeadm's`,
  "kubelet-config-broken": ({ params }) =>
    `kubelet configuration ${params.path} cannot be understood: ${params.reason}; its certificate paths are assumed to be the defaults`,
} satisfies FindingMessages<Codes>;
