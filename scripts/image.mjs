// `npm run image`: builds a container image for this machine's architecture, as one archive that docker, containerd and skopeo
// can load. It needs no container daemon and no image registry.
//
//   --out DIR             output directory (default: dist-packages/)
//   --node-binary PATH    use this binary and the LICENSE next to it instead of downloading npm's package (for tests)
//
// INPUTS   the sources, npm's Node.js package, this machine's ssh and dash, the libraries that these programs need, and the CA
//          certificates of the Node.js that runs the build
// OUTPUTS  perennial-VERSION-image-PLATFORM.tar and its CycloneDX bill of materials (.cdx.json); the build is reproducible
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { rootCertificates } from "node:tls";
import { parseArgs } from "node:util";
import { billOfMaterials } from "./bill-of-materials.mjs";
import { imageNode } from "./bundled-node.mjs";
import { packagesIn } from "./licences.mjs";
import { locateProgram, programs } from "./programs.mjs";
import { ensureDependencies } from "./setup.mjs";
import { librariesOf, readSystemFile } from "./shared-libraries.mjs";

ensureDependencies();
const { imageArchive } = await import("./image-archive.mjs");
const { commonFiles, entriesOf, licences, nodeFiles, nodeNotice, sourceDate, version } =
  await import("./package-files.mjs");
const { tar } = await import("./tar.mjs");

const root = resolve(import.meta.dirname, "..");
const { values } = parseArgs({
  options: {
    out: { type: "string", default: join(root, "dist-packages") },
    "node-binary": { type: "string" },
  },
});

/** The installation directory in the image. */
const home = "opt/perennial/";
/** The conventional non-root user ID of distroless images. */
const user = 65_532;

/** The files that programs expect on any Linux system. */
const systemFiles = [
  { path: "tmp/", mode: 0o1777 },
  // ssh refuses to run without an entry for its user, and reads its keys from that entry's home directory.
  { path: "home/perennial/", mode: 0o755 },
  text(
    "etc/passwd",
    `root:x:0:0:root:/root:/sbin/nologin\nperennial:x:${user}:${user}:perennial:/home/perennial:/bin/sh\n`,
  ),
  text("etc/group", `root:x:0:\nperennial:x:${user}:\n`),
  text("etc/nsswitch.conf", "hosts: files dns\n"),
  text("etc/ssl/certs/ca-certificates.crt", `${rootCertificates.join("\n")}\n`),
];

function text(path, content) {
  return { path, mode: 0o644, bytes: Buffer.from(content) };
}

/** ssh needs a shell for ProxyJump, ProxyCommand and password logins. */
const systemPrograms = { ssh: "/usr/bin/ssh", dash: "/bin/sh" };

/** Lets `kubectl exec POD -- perennial` run the commands that the dashboard suggests. */
const launcher = {
  ...text(
    "usr/bin/perennial",
    `#!/bin/sh\nPERENNIAL_CALLED=perennial exec /${home}node/node /${home}dist/loader.cjs "$@"\n`,
  ),
  mode: 0o755,
};

/** Returns the system programs, and the libraries that they and Node.js need. */
function collectBinaries(node, directory) {
  const found = Object.entries(systemPrograms).map(([name, destination]) => {
    const path = locateProgram(name);
    if (path === null)
      throw new Error(`the image needs ${name}: install the package ${programs[name].debian}`);
    return readSystemFile(path, destination);
  });
  const libraries = [node, ...found.map(({ file }) => file)].flatMap(({ bytes }) =>
    librariesOf(bytes, directory),
  );
  return [...new Map([...found, ...libraries].map((binary) => [binary.file.path, binary])).values()];
}

const platform = `linux-${process.arch}`;
const folder = mkdtempSync(join(tmpdir(), "perennial-image-"));
try {
  mkdirSync(values.out, { recursive: true });
  const mtime = sourceDate();
  // Node.js comes first, so that an unsupported release is refused before the build.
  const node = nodeFiles(imageNode, platform, folder, values["node-binary"]);
  const { files, metafiles } = await commonFiles(folder);
  const libraries = collectBinaries(node[0], folder);
  const bill = billOfMaterials({
    version,
    created: new Date(mtime * 1000),
    nodeVersion: imageNode.version,
    packages: packagesIn(root, metafiles),
    libraries,
    certificates: { count: rootCertificates.length, from: process.versions.node },
  });
  const runtime = [
    ...systemFiles,
    launcher,
    ...libraries.flatMap(({ file, licence }) => (licence === null ? [file] : [file, licence])),
    ...node.map((file) => ({ ...file, path: `${home}${file.path}` })),
  ];
  const tool = [...files, licences(folder, [nodeNotice(imageNode)]), text("perennial.cdx.json", bill)];
  const { bytes, digest } = imageArchive({
    name: "perennial",
    version,
    created: new Date(mtime * 1000),
    layers: [
      // Layers that rarely change come first, so that they are reused when only Perennial changes.
      { what: `Node.js ${imageNode.version}`, bytes: tar(entriesOf(runtime), mtime) },
      { what: `Perennial ${version}`, bytes: tar(entriesOf(tool, home), mtime) },
    ],
    config: {
      User: `${user}:${user}`,
      WorkingDir: "/tmp",
      Env: [
        `PATH=/${home}node:/usr/bin:/bin`,
        "HOME=/tmp",
        "SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt",
      ],
      Entrypoint: [`/${home}node/node`, `/${home}dist/loader.cjs`],
    },
  });
  const name = `perennial-${version}-image-${platform}`;
  writeFileSync(join(values.out, `${name}.tar`), bytes);
  writeFileSync(join(values.out, `${name}.cdx.json`), bill);
  console.log(`${name}.tar  ${(bytes.length / 1_000_000).toFixed(1)} MB  perennial:${version}  ${digest}`);
} finally {
  rmSync(folder, { recursive: true, force: true });
}
