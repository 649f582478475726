// The Node.js release that the self-contained packages and the image ship. glibc217-node.mjs has the one for older hosts.

/**
 * An LTS release whose official builds need glibc 2.28 (RHEL 8, Debian 10) and no library that minimal hosts lack.
 * From Node.js 25 on they also need libatomic. `endOfLife` is from https://github.com/nodejs/Release/blob/main/schedule.json.
 */
export const bundledNode = { version: "24.24.0", endOfLife: "2028-04-30" };

/** The SHA-256 of that release's `bin/node`, by platform. */
export const nodeChecksums = {
  "linux-x64": "33a44002e9325102d5c6b62ded489d780fa5de598991538bc3c83187718ce48f",
  "linux-arm64": "b8f5804352b9aa4f85b08680b5f0f9d98b3fa1f8962ba6666b81bc9d4e1bc04d",
};

const noticeMs = 180 * 86_400_000;

/**
 * Throws if the sources are newer than the end of support, and returns a warning if that date is near or past today.
 * The sources decide, not the clock, so that an old release can still be rebuilt byte for byte.
 */
export function checkNodeSupport({ sourceTime, now }, { version, endOfLife } = bundledNode) {
  const end = Date.parse(endOfLife);
  const message = `support for Node.js ${version} ends on ${endOfLife}: set a supported LTS release in scripts/bundled-node.mjs`;
  if (sourceTime >= end) throw new Error(message);
  return now >= end - noticeMs ? message : null;
}
