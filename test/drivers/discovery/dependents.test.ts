// Non-static pods that read a node's certificates are identified by their docker mounts and arguments, not by name.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { openNodeView } from "../../../src/app/snapshot/node-view.ts";
import { fileAddress } from "../../../src/core/model/address.ts";
import { observedSlot } from "../../../src/drivers/discovery/files/observed-slot.ts";
import { findDependentContainers } from "../../../src/drivers/discovery/processes/dependents.ts";
import { openFileStore } from "../../../src/drivers/files/store.ts";
import { freshFolder } from "../../support/fixtures.ts";

interface Container {
  readonly name: string;
  readonly uid?: string;
  readonly state?: { readonly Running: boolean; readonly ExitCode: number; readonly StartedAt?: string };
  readonly args?: readonly string[];
  readonly mounts?: Readonly<Record<string, string>>;
}

const slot = observedSlot(
  { node: "m1" },
  {
    name: "etcd-server",
    certificate: "/srv/kubernetes/etcd.pem",
    key: null,
    origin: { kind: "default" },
  },
);

async function found(...containers: readonly Container[]) {
  const root = freshFolder();
  for (const [index, { name, uid, state, args = [], mounts = {} }] of containers.entries()) {
    const directory = join(root, "var/lib/docker/containers", `c${index}`);
    mkdirSync(directory, { recursive: true });
    const config = {
      Path: "/bin/program",
      Args: args,
      State: state,
      Config: {
        Labels: {
          "io.kubernetes.container.name": name,
          "io.kubernetes.pod.uid": uid,
          "annotation.io.kubernetes.pod.terminationGracePeriod": "1",
        },
      },
      MountPoints: Object.fromEntries(
        Object.entries(mounts).map(([inside, onNode]) => [inside, { Destination: inside, Source: onNode }]),
      ),
    };
    writeFileSync(join(directory, "config.v2.json"), JSON.stringify(config));
  }
  const store = openFileStore({ root, node: "m1" });
  try {
    const pods = await findDependentContainers(openNodeView(store, "m1"), [slot], new Set(["etcd"]));
    return pods.map(({ consumer, reads, graceSeconds }) => [consumer, reads, graceSeconds]);
  } finally {
    store.close();
  }
}

describe("pods that depend on a certificate", () => {
  const mounts = { "/certs": "/srv/kubernetes" };

  it("mount its directory and reference either that file or no file in it, excluding static pods and sandboxes", async () => {
    expect(slot.holder).toMatchObject({ certificate: fileAddress("m1", "/srv/kubernetes/etcd.pem") });
    expect(
      await found(
        { name: "flanneld", mounts, args: ["--etcd-certfile=/certs/etcd.pem"] },
        { name: "agent", mounts },
        { name: "web", mounts, args: ["--cert=/certs/server.cert"] },
        { name: "kube-dns-flannel", mounts: { "/run": "/srv/kubernetes-other" } },
        { name: "etcd", mounts },
        { name: "POD", mounts },
      ),
    ).toEqual([
      ["agent", ["m1/etcd-server"], 1],
      ["flanneld", ["m1/etcd-server"], 1],
    ]);
  });

  it("exclude leftovers of a static pod whose manifest was removed", async () => {
    expect(await found({ name: "old", mounts, uid: "e6a3c26e60fad7c80fea893016c4a9e8" })).toEqual([]);
  });

  it("include crashed containers but not completed ones", async () => {
    const ended = (name: string, code: number) => ({
      name,
      mounts,
      state: { Running: false, ExitCode: code },
    });
    expect(await found(ended("install-cni", 0), ended("flanneld", 1))).toEqual([
      ["flanneld", ["m1/etcd-server"], 1],
    ]);
  });

  it("include containers that an interrupted kubelet created but did not start", async () => {
    const state = { Running: false, ExitCode: 0, StartedAt: "0001-01-01T00:00:00Z" };
    expect(await found({ name: "flanneld", mounts, state })).toHaveLength(1);
  });

  it("are listed once per name, however many instances docker lists", async () => {
    expect(await found({ name: "flanneld", mounts }, { name: "flanneld", mounts })).toHaveLength(1);
  });
});
