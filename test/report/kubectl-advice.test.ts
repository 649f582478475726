// The kubectl commands that are advised after a refusal.
import { describe, expect, it } from "vitest";
import { foreignText } from "../../src/core/model/reason.ts";
import {
  apiResourcesCommand,
  lockingPodCommands,
  canICommand,
} from "../../src/report/commands/kubectl-query.ts";
import { repeatQueryCommand } from "../../src/report/commands/pods.ts";
import { toolCommand } from "../../src/report/tool-command.ts";

const refused = (verb: string, path: string, ...kubectl: readonly string[]) => ({
  server: "https://10.0.0.1:6443",
  verb,
  path,
  status: 403,
  reason: foreignText("Forbidden"),
  message: "",
  kubectl,
  credentials: null,
});

describe("the command that checks a permission", () => {
  it.each([
    ["list", "/api/v1/namespaces/shop/secrets", "list secrets -n shop"],
    ["list", "/api/v1/secrets", "list secrets -A"],
    ["get", "/api/v1/namespaces/shop", "get namespaces/shop -A"],
    ["update", "/apis/apps/v1/namespaces/shop/deployments/web", "update deployments.apps/web -n shop"],
    ["get", "/api/v1/namespaces/shop/pods/web/portforward", "get pods/web --subresource=portforward -n shop"],
    ["get", "/version", "get /version"],
  ])("to %s %s", (verb, path, question) => {
    expect(canICommand(refused(verb, path))).toBe(`kubectl auth can-i ${question}`);
  });

  it("checks the permission that the server names", () => {
    const path = "/api/v1/namespaces/shop/pods/web/portforward";
    const message =
      'pods "web" is forbidden: User "me" cannot create resource "pods/portforward" in API group ""';
    expect(canICommand({ ...refused("get", path), message })).toBe(
      "kubectl auth can-i create pods/web --subresource=portforward -n shop",
    );
  });

  it("uses the same server and user", () => {
    const requested = refused("list", "/apis/cert-manager.io/v1/issuers", "--context", "my prod");
    expect(canICommand(requested)).toBe(
      "kubectl --context 'my prod' auth can-i list issuers.cert-manager.io -A",
    );
    expect(apiResourcesCommand(requested)).toBe(
      "kubectl --context 'my prod' api-resources --api-group=cert-manager.io",
    );
  });
});

describe("a lock that a pod holds", () => {
  const lock = {
    path: "/istio-system/secrets/perennial-demo/lock",
    holder: "perennial",
    sinceAt: 0,
    what: "renew",
    pid: 1,
    host: "pod/perennial-demo-x7k2p",
    alive: true,
  };

  it("is inspected and released with kubectl, in the cluster of the original call", () => {
    const tool = toolCommand(["--profile", "hosted-mesh", "--kubeconfig", "my config", "--context", "prod"]);
    expect(lockingPodCommands(lock, tool)).toEqual({
      log: "kubectl --kubeconfig 'my config' --context prod -n istio-system logs perennial-demo-x7k2p",
      end: "kubectl --kubeconfig 'my config' --context prod -n istio-system delete pod perennial-demo-x7k2p",
    });
  });

  it("is not confused with a lock of a process on a host", () => {
    expect(lockingPodCommands({ ...lock, host: "m1" }, toolCommand([]))).toBeNull();
  });
});

it("repeats a failed log query for the pod in the parameters, whatever the reason says", () => {
  const params = { what: "logs", reason: foreignText("GET /api/v1/namespaces/a/pods/b/log") } as const;
  expect(repeatQueryCommand({ ...params, pod: "shop/web" })).toMatch(
    / -n shop logs web --all-containers --tail=1$/,
  );
  expect(repeatQueryCommand(params)).toMatch(/ get nodes,pods -A$/);
});
