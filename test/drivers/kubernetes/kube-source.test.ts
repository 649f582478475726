// Kubeconfig selection, in kubectl's order of precedence.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { kubeSource, openKubeSource } from "../../../src/drivers/kubernetes/client/kube-source.ts";
import { errorOf } from "../../support/errors.ts";
import { freshFolder } from "../../support/fixtures.ts";

const made = {} as { home: string; pod: string; other: string };

beforeAll(() => {
  [made.home, made.pod] = [freshFolder(), freshFolder()];
  mkdirSync(join(made.home, ".kube"));
  writeFileSync(join(made.home, ".kube/config"), "{}");
  made.other = join(made.home, "other");
  writeFileSync(made.other, "{}");
  for (const [name, text] of Object.entries({ token: "t", "ca.crt": "", namespace: "shop\n" }))
    writeFileSync(join(made.pod, name), text);
});

const inPod = { KUBERNETES_SERVICE_HOST: "fd00::1", KUBERNETES_SERVICE_PORT: "443" };
const source = (environment: Readonly<Record<string, string>>, kubeconfig: string | null = null) =>
  kubeSource({ environment, kubeconfig, serviceAccountDirectory: made.pod });

describe("the source of the cluster connection", () => {
  it("is the specified file, then KUBECONFIG, then the home directory, then the pod's service account", () => {
    const { home, other, pod } = made;
    const all = { ...inPod, HOME: home, KUBECONFIG: `:/not/there:${other}:${other}` };
    expect(source(all, "/named")).toEqual({ kind: "files", paths: ["/named"] });
    expect(source(all)).toEqual({ kind: "files", paths: [other] });
    expect(source({ ...inPod, HOME: home })).toEqual({ kind: "files", paths: [join(home, ".kube/config")] });
    expect(source({ ...inPod, HOME: "/none" })).toEqual({ kind: "pod", folder: pod });
    expect(source({ HOME: "/none" })).toEqual({ kind: "none", tried: ["/none/.kube/config"] });
  });

  it("is named in the error if it is missing or unreadable", async () => {
    const options = { environment: { HOME: "/none" }, context: null };
    expect(await errorOf(openKubeSource(source({ HOME: "/none" }), options))).toMatchObject({
      code: "kubeconfig-missing",
      params: { tried: ["/none/.kube/config"] },
    });
    expect(await errorOf(openKubeSource(source({}, "/named"), options))).toMatchObject({
      code: "input-unreadable",
      params: { path: "/named", reason: "ENOENT" },
    });
  });

  it("provides the server and the namespace inside a pod", async () => {
    const access = await openKubeSource(source({ ...inPod, HOME: "/none" }), {
      environment: inPod,
      context: null,
    });
    expect(access).toMatchObject({
      context: null,
      namespace: "shop",
      cluster: { server: "https://[fd00::1]:443" },
    });
  });
});
