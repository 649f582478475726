// @ts-check
// The Node.js releases that the image and the self-contained packages ship. glibc217-node.mjs has the one for older hosts.

/**
 * @typedef {object} NodeRelease
 * @property {string} version
 * @property {string} endOfLife `YYYY-MM-DD`, from https://github.com/nodejs/Release/blob/main/schedule.json.
 * @property {Readonly<Record<string, string>>} checksums The SHA-256 of `bin/node`, by platform.
 */

/** @type {NodeRelease} */
export const imageNode = {
  version: "26.15.1",
  endOfLife: "2029-04-30",
  checksums: {
    "linux-x64": "6ed25b3b5f44fc7cc4802bd4e71535b0a55a0b693f4d60c7f134b0ee06042a33",
    "linux-arm64": "62ef2e996f2243b00e542354359321a1fad6325906847ae49f6df1db3c2b5f5b",
  },
};

/**
 * The last LTS release whose official builds need only glibc 2.28 (RHEL 8, Debian 10) and libstdc++. Later ones also need
 * libatomic, which minimal hosts lack.
 * @type {NodeRelease}
 */
export const packageNode = {
  version: "24.24.0",
  endOfLife: "2028-04-30",
  checksums: {
    "linux-x64": "33a44002e9325102d5c6b62ded489d780fa5de598991538bc3c83187718ce48f",
    "linux-arm64": "b8f5804352b9aa4f85b08680b5f0f9d98b3fa1f8962ba6666b81bc9d4e1bc04d",
  },
};

const noticeMs = 180 * 86_400_000;

/**
 * Throws if the sources are newer than the end of support, and returns a warning if that date is near or past today.
 * The sources decide, not the clock, so that an old release can still be rebuilt byte for byte.
 * @param {{ readonly sourceTime: number, readonly now: number }} times
 * @param {Pick<NodeRelease, "version" | "endOfLife">} release
 */
export function checkNodeSupport({ sourceTime, now }, { version, endOfLife }) {
  const end = Date.parse(endOfLife);
  const message = `support for Node.js ${version} ends on ${endOfLife}: set a supported LTS release in scripts/bundled-node.mjs`;
  if (sourceTime >= end) throw new Error(message);
  return now >= end - noticeMs ? message : null;
}
