// Writes a container image as one archive: the OCI layout (image-layout.md in the OCI image specification), plus the
// manifest.json that `docker load` reads. Both refer to the same blobs.
import { createHash } from "node:crypto";
import { gzipSync } from "node:zlib";
import { tar } from "./tar.mjs";

const types = {
  manifest: "application/vnd.oci.image.manifest.v1+json",
  config: "application/vnd.oci.image.config.v1+json",
  layer: "application/vnd.oci.image.layer.v1.tar+gzip",
};

/** OCI architecture names, by the Node.js name. */
const architectures = { x64: "amd64" };

function sha256(bytes) {
  return `sha256:${createHash("sha256").update(bytes).digest("hex")}`;
}

function json(value) {
  return Buffer.from(JSON.stringify(value));
}

function blobPath(digest) {
  return `blobs/${digest.replace(":", "/")}`;
}

/**
 * Builds the image, and returns the archive and the digest of its manifest. `layers` are tar archives, lowest first, each with a
 * description in `what`. `config` is the container's runtime configuration, and `created` is a Date.
 */
export function imageArchive({ name, version, created, layers, config }) {
  const blobs = new Map();
  const keep = (mediaType, bytes) => {
    const digest = sha256(bytes);
    blobs.set(blobPath(digest), bytes);
    return { mediaType, digest, size: bytes.length };
  };
  const packed = layers.map(({ bytes }) => keep(types.layer, gzipSync(bytes, { level: 9 })));
  const time = created.toISOString().replace(".000", "");
  const labels = {
    "org.opencontainers.image.title": name,
    "org.opencontainers.image.version": version,
    "org.opencontainers.image.licenses": "Apache-2.0",
  };
  const described = keep(
    types.config,
    json({
      created: time,
      architecture: architectures[process.arch] ?? process.arch,
      os: "linux",
      config: { ...config, Labels: labels },
      rootfs: { type: "layers", diff_ids: layers.map(({ bytes }) => sha256(bytes)) },
      history: layers.map(({ what }) => ({ created: time, created_by: what })),
    }),
  );
  const manifest = keep(
    types.manifest,
    json({ schemaVersion: 2, mediaType: types.manifest, config: described, layers: packed }),
  );
  const reference = `${name}:${version}`;
  const annotations = {
    "io.containerd.image.name": `docker.io/library/${reference}`,
    "org.opencontainers.image.ref.name": version,
  };
  const index = { schemaVersion: 2, manifests: [{ ...manifest, annotations }] };
  const ofDocker = {
    Config: blobPath(described.digest),
    RepoTags: [reference],
    Layers: packed.map(({ digest }) => blobPath(digest)),
  };
  const files = [
    ["oci-layout", json({ imageLayoutVersion: "1.0.0" })],
    ["index.json", json(index)],
    ["manifest.json", json([ofDocker])],
    ...blobs,
  ];
  const folders = ["blobs/", "blobs/sha256/"].map((path) => ({ path, mode: 0o755 }));
  const entries = [...folders, ...files.map(([path, bytes]) => ({ path, mode: 0o644, bytes }))];
  return { bytes: tar(entries, created.getTime() / 1000), digest: manifest.digest };
}
