// The message templates that explain why a step of a repair failed. They are part of `reasonTemplates`.

export const repairReasons = [
  "the field is missing, unknown or invalid",
  "a repair may not write this value to this field",
  "{} has no usable private key in {}",
  "another client changed {} during the run",
  "{} failed to restart: {}",
  "its pods could not be listed: {}",
  "pod {} does not serve the certificate in its Secret",
  "{} has no Ready pod",
  "{} rejects pod {}: {}",
  "a test request to {} failed: {}",
  "nothing could be verified: the pods cannot be probed (this needs the permission to create pods/portforward), and no test request reaches them",
  "its new pods cannot start next to the old ones, and its webhook would reject them once no pod is Ready; add a replica, or make room for one more pod",
  "its new pods did not become endpoints of the Service",
  "pod {} is Ready, but does not complete a TLS handshake: {}",
  "nothing could be verified: pod {} cannot be probed ({}), and no test request reaches it",
  "nothing could be verified: no test request reaches {}",
  "CSR {} was not approved, because it no longer passes the review",
  "CSR {} is approved, but kube-controller-manager has not signed it",
  "CSR {} was denied or deleted, or its signer rejected it",
] as const;
