// The shipped image: built twice without network access, and read as docker and containerd read it.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { chmodSync, copyFileSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { gunzipSync } from "node:zlib";
import { beforeAll, describe, expect, it } from "vitest";
import { freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";

const root = resolve(import.meta.dirname, "../..");
const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as { version: string };
const name = `perennial-${version}-image-linux-${process.arch}`;

/** A small substitute for Node.js that also needs the C library. */
function createFakeNode(): string {
  const directory = freshFolder();
  copyFileSync("/usr/bin/true", join(directory, "node"));
  writeFileSync(join(directory, "LICENSE"), "Node.js is licensed for use as follows\n");
  return join(directory, "node");
}

function build(nodeBinary: string): string {
  const out = join(freshFolder(), "out");
  const args = [join(root, "scripts/image.mjs"), "--out", out, "--node-binary", nodeBinary];
  const env = { PATH: process.env["PATH"] ?? "", GOGC: "400", SOURCE_DATE_EPOCH: "1700000000" };
  execFileSync(process.execPath, args, { env });
  return out;
}

interface Descriptor {
  readonly digest: string;
  readonly size: number;
}

interface Manifest {
  readonly config: Descriptor;
  readonly layers: readonly Descriptor[];
}

interface Index {
  readonly manifests: readonly [Descriptor & { readonly annotations: object }];
}

describe("the image", needs("ssh", "dash"), () => {
  let out = "";
  let again = "";
  let layout = "";
  const read = (path: string): Buffer => readFileSync(join(layout, path));
  const data = (path: string): unknown => JSON.parse(read(path).toString("utf8"));
  const blob = ({ digest }: Pick<Descriptor, "digest">): string => `blobs/${digest.replace(":", "/")}`;
  const unpack = (): { readonly system: string; readonly configPath: string } => {
    const [{ Config, Layers }] = data("manifest.json") as readonly [
      { readonly Config: string; readonly Layers: readonly string[] },
    ];
    const system = join(freshFolder(), "system");
    mkdirSync(system, { mode: 0o755 });
    for (const layer of Layers) execFileSync("tar", ["-x", "-z", "-f", join(layout, layer), "-C", system]);
    return { system, configPath: Config };
  };

  beforeAll(() => {
    const nodeBinary = createFakeNode();
    out = build(nodeBinary);
    again = build(nodeBinary);
    layout = freshFolder();
    execFileSync("tar", ["-x", "-f", join(out, `${name}.tar`), "-C", layout]);
  });

  it("is reproducible byte for byte, including its SBOM", () => {
    expect(readdirSync(out).toSorted()).toEqual([`${name}.cdx.json`, `${name}.tar`]);
    for (const file of readdirSync(out))
      expect(readFileSync(join(again, file)).equals(readFileSync(join(out, file))), file).toBe(true);
  });

  it("has a valid OCI layout in which every digest matches its blob", () => {
    expect(data("oci-layout")).toEqual({ imageLayoutVersion: "1.0.0" });
    for (const hash of readdirSync(join(layout, "blobs/sha256")))
      expect(
        createHash("sha256")
          .update(read(`blobs/sha256/${hash}`))
          .digest("hex"),
      ).toBe(hash);
    const { manifests } = data("index.json") as Index;
    const [manifest] = manifests;
    expect(manifests).toHaveLength(1);
    expect(manifest.annotations).toMatchObject({
      "io.containerd.image.name": `docker.io/library/perennial:${version}`,
    });
    const { config, layers } = data(blob(manifest)) as Manifest;
    for (const one of [...layers, config]) expect(read(blob(one)).length).toBe(one.size);
    const { rootfs } = data(blob(config)) as { rootfs: { diff_ids: readonly string[] } };
    expect(rootfs.diff_ids).toEqual(
      layers.map(
        (one) =>
          `sha256:${createHash("sha256")
            .update(gunzipSync(read(blob(one))))
            .digest("hex")}`,
      ),
    );
  });

  it("has a docker manifest with the same blobs and name", () => {
    const [index] = (data("index.json") as Index).manifests;
    const manifest = data(blob(index)) as Manifest;
    expect(data("manifest.json")).toEqual([
      {
        Config: blob(manifest.config),
        RepoTags: [`perennial:${version}`],
        Layers: manifest.layers.map(blob),
      },
    ]);
  });

  it("runs as a non-root user, and includes every library that its Node.js needs", () => {
    const { system, configPath } = unpack();
    const inside = (path: string): Buffer => readFileSync(join(system, path));
    const { config } = data(configPath) as { config: { User: string; Entrypoint: readonly string[] } };
    const [user = ""] = config.User.split(":");
    expect(Number(user)).toBeGreaterThan(0);
    expect(inside("etc/passwd").toString("utf8")).toContain(`:x:${user}:`);
    for (const path of config.Entrypoint) expect(inside(path).length).toBeGreaterThan(0);
    const needed = execFileSync("ldd", ["/usr/bin/true"], { encoding: "utf8" });
    const libraries = [...needed.matchAll(/(\/\S+) \(0x/g)].map(([, path = ""]) => path);
    expect(libraries.length).toBeGreaterThan(1);
    for (const path of libraries) expect(inside(path).equals(readFileSync(path)), path).toBe(true);
    expect(inside("etc/ssl/certs/ca-certificates.crt").toString("latin1")).toMatch(
      /^-----BEGIN CERTIFICATE-----\n/,
    );
  });

  it("has the dashboard, a shell, and an ssh that reads its user's configuration", needs("root"), () => {
    const { system } = unpack();
    expect(readFileSync(join(system, "opt/perennial/dist/web/index.html"), "utf8")).toContain("<script");
    mkdirSync(join(system, "home/perennial/.ssh"));
    writeFileSync(join(system, "home/perennial/.ssh/config"), "Port 2222\n", { mode: 0o644 });
    // A container runtime provides the real device.
    mkdirSync(join(system, "dev"));
    writeFileSync(join(system, "dev/null"), "");
    chmodSync(join(system, "dev/null"), 0o666);
    const command = ["--userspec=65532:65532", system, "/bin/sh", "-c", "/usr/bin/ssh -G node"];
    expect(execFileSync("chroot", command, { encoding: "utf8", stdio: "pipe" })).toMatch(
      /^user perennial$[^]*^port 2222$/m,
    );
  });

  it("has an SBOM that lists the npm packages, Node.js and the libraries", () => {
    const bill = JSON.parse(readFileSync(join(out, `${name}.cdx.json`), "utf8")) as {
      bomFormat: string;
      components: readonly { name: string; version?: string; hashes?: readonly object[] }[];
    };
    expect(bill.bomFormat).toBe("CycloneDX");
    const names = bill.components.map((one) => one.name);
    const { devDependencies } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
      devDependencies: Readonly<Record<string, string>>;
    };
    for (const each of ["commander", "yaml", "age-encryption"])
      expect(bill.components.find((one) => one.name === each)?.version).toBe(devDependencies[each]);
    expect(names).toEqual(expect.arrayContaining(["Node.js", "ssh", "sh"]));
    expect(bill.components.find((one) => one.name.startsWith("libc.so"))?.hashes).toHaveLength(1);
  });
});
