// The message templates that explain the result of a listener probe in a key rotation. They are part of `reasonTemplates`.

export const probeReasons = [
  "the private key is not available",
  "the CA certificate is not valid at this time",
  "the process is not running",
  "the listener serves only gRPC",
  "the process has no TLS listener",
  "the listener does not check this kind of credential",
  "the listener accepts only certificates for certain host names",
  "the listener accepted no credential of the other key, so the refusal is inconclusive",
  "determined from the CA names in the TLS handshake, because the private key is not available",
  "no admin kubeconfig is available to request a TokenReview",
] as const;
