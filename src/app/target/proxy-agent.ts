// Selects the agent for an outgoing request from the proxy variables of the environment.
import type { Agent } from "node:https";
import { agentOver } from "../../drivers/kubernetes/client/agent.ts";
import type { Environment } from "../../drivers/kubernetes/client/kube-source.ts";
import { dialThroughProxy, proxyFromEnvironment } from "../../drivers/kubernetes/client/proxy.ts";

/**
 * Returns a new agent that tunnels through HTTPS_PROXY, or null if `url` is reached directly. The caller destroys the agent.
 * @throws Error if the proxy has an unsupported scheme
 */
export function createProxyAgent(url: URL, environment: Environment): Agent | null {
  const proxy = url.protocol === "https:" ? proxyFromEnvironment(url, environment) : null;
  if (proxy === null) return null;
  if (proxy instanceof URL) return agentOver(dialThroughProxy(proxy, { environment }));
  throw new Error(`${url.host}: ${proxy.variable} is not an http, https or socks5 URL`);
}
