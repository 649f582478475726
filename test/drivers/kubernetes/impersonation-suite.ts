// A kubeconfig that impersonates a user, against a real kube-apiserver and compared with kubectl.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { objectOrEmpty } from "../../../src/core/model/untrusted-json.ts";
import { openKubeClient } from "../../../src/drivers/kubernetes/client/open-kube-client.ts";
import type { RealApiServer } from "../../support/api-server.ts";
import { errorOf } from "../../support/errors.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { needs, programPath } from "../../support/prerequisites.ts";
import type { SharedApiServer } from "../../support/shared-api-server.ts";

const namespace = "impersonation";

export function describeImpersonation(shared: SharedApiServer): void {
  describe("a kubeconfig with `as`", needs("api-server", "kubectl"), () => {
    const made = {} as { server: RealApiServer };
    const open = (kubeconfig: string) => openKubeClient({ environment: {}, context: null, kubeconfig });

    function writeKubeconfig(fields: object): string {
      const config = JSON.parse(readFileSync(made.server.kubeconfig, "utf8")) as {
        users: [{ user: object }];
      };
      Object.assign(config.users[0].user, fields);
      const path = join(freshFolder(), "config");
      writeFileSync(path, JSON.stringify(config), { mode: 0o600 });
      return path;
    }

    beforeAll(async () => {
      made.server = await shared.claim(namespace);
    });

    it("has the permissions of the impersonated user", async () => {
      const kube = await open(writeKubeconfig({ as: "alice" }));
      const error = await errorOf(kube.list(`/api/v1/namespaces/${namespace}/secrets`));
      kube.close();
      expect(JSON.stringify(error.params)).toContain("alice");
    });

    it("is the same user, with the same groups, UID and extra fields, as for kubectl", async () => {
      const kubeconfig = writeKubeconfig({
        as: "张三",
        "as-uid": "42",
        "as-groups": ["ops, night", "dev"],
        "as-user-extra": { "example.com/scope (a)": ["read", "write"] },
      });
      const kube = await open(kubeconfig);
      const review = await kube.create("/apis/authentication.k8s.io/v1/selfsubjectreviews", {
        apiVersion: "authentication.k8s.io/v1",
        kind: "SelfSubjectReview",
      });
      kube.close();
      const args = ["--kubeconfig", kubeconfig, "--cache-dir", freshFolder(), "auth", "whoami", "-o", "json"];
      const expected: unknown = JSON.parse(execFileSync(programPath("kubectl"), args, { encoding: "utf8" }));
      expect(review["status"]).toEqual(objectOrEmpty(expected)["status"]);
      expect(review["status"]).toMatchObject({ userInfo: { username: "张三", uid: "42" } });
    });

    it.each([{ "as-groups": ["dev"] }, { as: "a\nb" }])("is rejected with %j", async (fields) => {
      expect((await errorOf(open(writeKubeconfig(fields)))).code).toBe("kubeconfig-unusable");
    });
  });
}
