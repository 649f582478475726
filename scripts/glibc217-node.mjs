// @ts-check
// The Node.js of the package for glibc 2.17 (CentOS 7): conda-forge's build, with every library that it needs except glibc.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { installCondaBuilds } from "./conda.mjs";

export const glibc217Platform = "linux-x64-glibc217";

const gcc = {
  version: "16.2.0",
  license: "GPL-3.0-only WITH GCC-exception-3.1",
  /** conda-forge ships only the exception. The GPL also requires its own text, and directions to the source code. */
  notice: [
    "Source code: https://ftp.gnu.org/gnu/gcc/gcc-16.2.0/gcc-16.2.0.tar.gz",
    "Build recipe: https://github.com/conda-forge/ctng-compilers-feedstock/tree/9130f5e7a99ff6de8041ce7b9542d5454e863689",
    "The text of the GPL is in node/lib/GPL-3.0.txt.\n\n",
  ].join("\n"),
};

/**
 * @typedef {object} Contents
 * @property {readonly string[]} libraries The file names that the dynamic linker looks for.
 * @property {string} license
 * @property {string} [licenseFile] The path in the conda package, if it is not the usual one.
 * @property {string} [notice]
 */

/**
 * Node.js 20 is past its end of support, which bundled-node.mjs would refuse. But conda-forge's builds for glibc 2.17 end with
 * 20.20 and the much older 22.6. OpenSSL and the other libraries are still updated.
 * @type {readonly (import("./conda.mjs").CondaBuild & Contents)[]}
 */
const builds = [
  {
    name: "nodejs",
    version: "20.20.2",
    sha256: "9a4af21d212e0b4aa8ed2b8c14786560a2923554d7ae1a8cd77ba9952e81b3af",
    libraries: ["libnode.so.115"],
    license: "MIT",
  },
  {
    name: "icu",
    version: "78.3",
    sha256: "9f07834f0c546ab14d885ce0366285f61f44e326c0edd1fc63b8294e113ae432",
    libraries: ["libicudata.so.78", "libicui18n.so.78", "libicuuc.so.78"],
    license: "Unicode-3.0",
  },
  {
    name: "libgcc",
    ...gcc,
    sha256: "e031634c3a928f9594eba868bc46ef5230d6571a364a0c63215b06c4563bfcea",
    libraries: ["libgcc_s.so.1"],
    licenseFile: "share/licenses/gcc-libs/RUNTIME.LIBRARY.EXCEPTION",
  },
  {
    name: "libstdcxx",
    ...gcc,
    sha256: "fa7018298629fc429971fffd6ecba3d27a7b02e4e890d6a93ea01ffebe8cb745",
    libraries: ["libstdc++.so.6"],
    licenseFile: "share/licenses/libstdc++/RUNTIME.LIBRARY.EXCEPTION",
  },
  {
    name: "libuv",
    version: "1.52.1",
    sha256: "67761d0206f84140047a367eaf9befe03a7e157a29ee25aee0047b40801cc6b6",
    libraries: ["libuv.so.1"],
    license: "MIT",
  },
  {
    name: "libzlib",
    version: "1.3.2",
    sha256: "eb8a0db0aa570124f7d2a93d7c7f596e3390df5e047818d873baad32985fc736",
    libraries: ["libz.so.1"],
    license: "Zlib",
  },
  {
    name: "openssl",
    version: "3.6.5",
    sha256: "9c1533f1cf784f0e250919c0c9762d0b0e6bc727a79290ffb7cea1ceca1d038c",
    libraries: ["libcrypto.so.3", "libssl.so.3"],
    license: "Apache-2.0",
    licenseFile: "info/licenses/LICENSE.txt",
  },
];

/**
 * Installs the builds below `folder`, and returns the package's files and their sections of THIRD-PARTY-LICENSES.
 * The binary's RPATH includes `$ORIGIN/lib`, so it needs no LD_LIBRARY_PATH, which ssh would inherit.
 * @param {string} folder
 * @throws {import("./conda.mjs").CondaError}
 */
export function fetchGlibc217Node(folder) {
  const prefix = join(folder, glibc217Platform);
  // OpenSSL loads its configuration and modules from its prefix, which must not be a directory that a user could create.
  // With /etc, it reads /etc/ssl/openssl.cnf like the official builds of Node.js.
  const installed = installCondaBuilds(prefix, builds, "/etc");
  const gpl = readFileSync(join(import.meta.dirname, "licenses/GPL-3.0.txt"));
  const libraries = builds.flatMap((build) => build.libraries.map((name) => `lib/${name}`));
  return {
    files: [
      { path: "node/node", mode: 0o755, bytes: readFileSync(join(prefix, "bin/node")) },
      { path: "node/lib/GPL-3.0.txt", mode: 0o644, bytes: gpl },
      ...libraries.map((path) => ({
        path: `node/${path}`,
        mode: 0o755,
        bytes: readFileSync(join(prefix, path)),
      })),
    ],
    notices: installed.map(({ licenseFile = "info/licenses/LICENSE", notice = "", ...build }) => ({
      title: `${build.name} ${build.version} (${build.license}): ${build.libraries.join(", ")}`,
      text: notice + readFileSync(join(build.directory, licenseFile), "utf8").trim(),
    })),
  };
}
