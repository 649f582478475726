// Gives m2 the default SSH settings. The test cluster refuses forwarding there, so that the tests cover the relay.
import type { Cluster } from "../../test/e2e/cluster/cluster.ts";

export async function allowForwarding(cluster: Cluster): Promise<void> {
  cluster.setReusable(false);
  await cluster.exec("m2", "sed -i /^DisableForwarding/d /etc/ssh/sshd_config && systemctl restart ssh");
}
