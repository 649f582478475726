import { describe, expect, it } from "vitest";
import { builtinProfile, builtinProfileSource, profilesToTry } from "../../../src/core/profile/builtin.ts";
import { extendProfile, type ProfileSource } from "../../../src/core/profile/extend.ts";
import { parseProfileFile } from "../../../src/core/profile/profile-file.ts";
import { resolveParams } from "../../../src/core/profile/profile.ts";

const base: ProfileSource = {
  id: "base",
  title: "Base",
  params: { home: "/opt", pki: "{home}/pki" },
  recognise: ["/a"],
  authorities: [{ name: "ca", certificate: "/ca.crt", key: "/ca.key" }],
  scan: ["/old"],
};
const parentOf = (sources: readonly ProfileSource[]) => (id: string) =>
  sources.find((source) => source["id"] === id);

describe("a profile that extends another", () => {
  it("inherits unset values, merging maps by key and named items by name, and replacing other lists", () => {
    const child = {
      id: "child",
      extends: "base",
      params: { home: "/srv" },
      authorities: [{ name: "ca", certificate: "/other.crt", key: "/other.key" }, { name: "etcd-ca" }],
      scan: ["/new"],
    };
    expect(extendProfile(child, parentOf([base]))).toEqual({
      id: "child",
      title: "Base",
      extends: "base",
      params: { home: "/srv", pki: "{home}/pki" },
      recognise: ["/a"],
      authorities: [{ name: "ca", certificate: "/other.crt", key: "/other.key" }, { name: "etcd-ca" }],
      scan: ["/new"],
    });
  });

  it("is rejected if the parent is missing or the inheritance is cyclic", () => {
    const orphan = { id: "orphan", extends: "nobody" };
    const circle = { id: "circle", extends: "circle" };
    const invalid = expect.objectContaining({ code: "profile-invalid" });
    expect(() => extendProfile(orphan, parentOf([base]))).toThrow(invalid);
    expect(() => extendProfile(circle, parentOf([circle]))).toThrow(invalid);
  });
});

describe("the tkestack profile", () => {
  it("extends kubeadm with its own markers and copies, and is tried first", () => {
    const { profile, digest } = builtinProfile("tkestack");
    const kubeadm = builtinProfile("kubeadm");
    expect(profilesToTry().indexOf("tkestack")).toBeLessThan(profilesToTry().indexOf("kubeadm"));
    expect(profile.certificates).toEqual(kubeadm.profile.certificates);
    expect(profile.recognise).toEqual(kubeadm.profile.recognise);
    expect(digest).not.toBe(kubeadm.digest);
    expect(resolveParams(profile, {})).toMatchObject({ pkiDir: "/etc/kubernetes/pki", tkeNamespace: "tke" });
    expect(profile.apiCopies?.map(({ name, of }) => [name, of])).toEqual([
      ["tke-certs", "apiserver-etcd-client"],
      ["cluster-credential", "apiserver-etcd-client"],
    ]);
  });

  it("is valid once merged", () => {
    const source = builtinProfileSource("tkestack") ?? {};
    expect(validate(source)).toMatchObject({
      definition: { id: "tkestack" },
    });
    const stranger = { ...source, apiCopies: [{ ...copyOf(source), of: "nothing" }] };
    expect(validate(stranger)).toMatchObject({
      faults: [{ at: "apiCopies[tke-certs].of", fault: "not-one-of", value: "nothing" }],
    });
  });
});

function validate(source: ProfileSource): unknown {
  const file = parseProfileFile(JSON.stringify(source));
  return "faults" in file ? file : file.validate(builtinProfileSource(file.parent ?? ""));
}

function copyOf(source: ProfileSource): object {
  const [first] = source["apiCopies"] as readonly object[];
  return first ?? {};
}
