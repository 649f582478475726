// Starts the bundle from its V8 code cache, which avoids compiling it at every start. A cache that is missing or that V8 rejects
// (another version of Node.js) only costs time. The build creates the bundle and the cache together; nothing is written at run
// time.
"use strict";
// The self-contained packages include an older Node.js, which runs on more hosts.
const isBundledNode = process.execPath === __dirname.replace(/[^/]+$/, "node/node");
if (Number.parseInt(process.versions.node, 10) < 26 && !isBundledNode) {
  const locale = process.env.LC_ALL || process.env.LC_MESSAGES || process.env.LANG || "";
  console.error(
    locale.startsWith("zh")
      ? `error: Node.js ${process.versions.node} 版本过低\nhint: Perennial 需要 Node.js 26 或更高版本；也可以使用自带 Node.js 的安装包（CentOS 7 请用 linux-x64-glibc217）`
      : `error: Node.js ${process.versions.node} is too old\nhint: Perennial needs Node.js 26 or newer; the self-contained package includes it (for CentOS 7: linux-x64-glibc217)`,
  );
  process.exit(1);
}
const { readFileSync } = require("node:fs");
const nodeModule = require("node:module");
const path = require("node:path");
const { Script } = require("node:vm");

function compile(source, filename, cachedData) {
  return new Script(nodeModule.wrap(source), { filename, cachedData });
}

function start(script, filename) {
  const bundle = { exports: {} };
  script.runInThisContext()(
    bundle.exports,
    nodeModule.createRequire(filename),
    bundle,
    filename,
    path.dirname(filename),
  );
}

/** Returns the cache's file name. It includes the architecture, because V8 accepts another one's cache and then crashes. */
function cacheOf(name) {
  return `${name}.${process.arch}.cache`;
}

function readCache(file) {
  try {
    return readFileSync(file);
  } catch {
    return undefined;
  }
}

/**
 * Chooses the bundle. The small ones support only `check` or `version` as the first argument, without `-f`, `--profile` or a
 * kubeconfig, which `kubectl perennial` implies.
 */
function bundleFor([word, ...others]) {
  if (others.some((other) => /^(?:-f|--file|--profile|--kubeconfig|--context)/.test(other)))
    return "perennial";
  if (word === "version" || (others.length === 0 && ["--version", "-V"].includes(word))) return "version";
  const isPlugin = process.env.PERENNIAL_CALLED?.endsWith("kubectl-perennial") === true;
  return word === "check" && !isPlugin ? "check" : "perennial";
}

if (require.main === module) {
  const name = path.join(__dirname, bundleFor(process.argv.slice(2)));
  const filename = `${name}.cjs`;
  start(compile(readFileSync(filename, "latin1"), filename, readCache(cacheOf(name))), filename);
}

module.exports = { cacheOf, compile, start };
