// The recommended commands that no test runs, grouped by reason. test/cli/advice.integration.test.ts checks that the list is exact.
import type { Advice } from "./type-advice.ts";

export const untypedAdvice: Readonly<Record<string, readonly Advice[]>> = {
  "It needs webhook pods or a kubelet; test/e2e/in-cluster.test.ts runs such repairs on a real cluster": [
    "finding backend-bundle-mismatch: perennial repair",
    "finding backend-certificate-expired: perennial repair",
    "finding backend-certificate-expiring: perennial repair",
    "finding backend-certificate-invalid: perennial repair",
    "finding backend-deadlocked: perennial repair",
    "finding backend-pod-stale: perennial repair",
    "finding kubelet-csr-pending: perennial csr",
    "finding kubelet-csr-unconfirmed: perennial csr",
    "finding webhook-suspended: perennial resume",
  ],
  "It needs backups as large as the disk, which cannot be copied; test/cli/old-backups.integration.test.ts runs it":
    ["finding old-runs-large: perennial runs prune"],
  "It needs a virtual IP that cannot move; test/engine/endpoints.test.ts resumes and rolls back such a run": [
    "error endpoint-not-ready: perennial resume",
    "error endpoint-not-ready: perennial rollback",
  ],
  "It needs a kubelet that runs a duplicate manifest; test/e2e/recovery.test.ts runs it": [
    "error bounce-failed: mkdir",
    "error bounce-failed: systemctl",
  ],
  "It needs an etcd member outside the plan; test/cli/run-failure.test.ts rolls back such a run": [
    "error gate-refused: perennial rollback",
  ],
  "It needs a running cluster whose node has moved": [
    "error node-moved: perennial change",
    "step change-address: perennial change",
  ],
  "It needs a real kubelet; test/e2e/rotate.test.ts runs it on a worker that missed a rotation": [
    "finding old-authority-trusted: kubectl",
    "finding old-authority-trusted: systemctl",
  ],
  "It needs a real API server; test/e2e/rotate-jwks.test.ts runs it": ["error rotation-refused: kubectl"],
  "It starts a key rotation, which needs a running cluster": [
    "refusal authority-key-absent: perennial rotate",
    "refusal authority-not-renewable: perennial rotate",
  ],
  "It follows a refused key rotation, which needs a running cluster": [
    "error rotation-refused: perennial check",
    "error rotation-refused: perennial diagnose",
    "error rotation-refused: perennial init",
    "error rotation-refused: perennial inspect",
    "error rotation-refused: perennial renew",
    "error rotation-refused: perennial resume",
    "error rotation-refused: perennial rollback",
    "error rotation-refused: perennial rotate",
    "error rotation-refused: perennial verify",
  ],
  "It is another distribution's; test/cli/other-distributions.test.ts holds its source": [
    "error not-kubeadm: systemctl",
    "finding renewed-elsewhere: systemctl",
    "step owner: systemctl",
  ],
  // https://access.redhat.com/documentation/en-us/red_hat_enterprise_linux/9/html/securing_networks/assembly_using-secure-communications-between-two-systems-with-openssh_securing-networks
  "It is Red Hat's, whose manual names the package": ["error ssh-missing: yum"],
  "It needs a running cert-manager, which no test cluster has": ["finding api-leaf-expiring: cmctl"],
};
