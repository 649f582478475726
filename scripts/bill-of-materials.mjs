// Creates the software bill of materials of the container image, in CycloneDX 1.5 JSON.
import { createHash } from "node:crypto";
import { basename } from "node:path";

/**
 * Returns the bill of materials. `created` is a Date, and `libraries` is the result of `librariesOf`. `certificates` holds the
 * number of bundled CA certificates and, in `from`, the Node.js version that supplied them.
 */
export function billOfMaterials({ version, created, nodeVersion, packages, libraries, certificates }) {
  const npm = packages.map(({ name, version: own, license }) => ({
    type: "library",
    "bom-ref": `pkg:npm/${name.replace("@", "%40")}@${own}`,
    name,
    version: own,
    licenses: [{ expression: license }],
    purl: `pkg:npm/${name.replace("@", "%40")}@${own}`,
  }));
  const components = [
    {
      type: "application",
      "bom-ref": "node",
      name: "Node.js",
      version: nodeVersion,
      cpe: cpeOf(nodeVersion),
    },
    {
      type: "data",
      "bom-ref": "ca-certificates",
      name: "CA certificates",
      version: `Node.js ${certificates.from}`,
      description: `${certificates.count} trust anchors of Mozilla's list, as Node.js has them`,
    },
    ...npm,
    ...libraries.map(asComponent),
  ];
  const component = {
    type: "application",
    "bom-ref": "perennial",
    name: "perennial",
    version,
    licenses: [{ expression: "Apache-2.0" }],
  };
  const bill = {
    bomFormat: "CycloneDX",
    specVersion: "1.5",
    version: 1,
    metadata: { timestamp: created.toISOString(), component },
    components,
    dependencies: [{ ref: "perennial", dependsOn: components.map((one) => one["bom-ref"]) }],
  };
  return `${JSON.stringify(bill, null, 2)}\n`;
}

function cpeOf(version) {
  return `cpe:2.3:a:nodejs:node.js:${version}:*:*:*:*:*:*:*`;
}

function asComponent({ file, owner }) {
  const known = owner === null ? {} : { version: owner.version, purl: debianUrl(owner) };
  return {
    type: "library",
    "bom-ref": `file:/${file.path}`,
    name: basename(file.path),
    ...known,
    hashes: [{ alg: "SHA-256", content: createHash("sha256").update(file.bytes).digest("hex") }],
  };
}

function debianUrl({ name, version }) {
  return `pkg:deb/debian/${encodeURIComponent(name)}@${encodeURIComponent(version)}`;
}
