// Bundles the sources into a directory. The main outputs are:
// - The command line, as one minified CommonJS file.
// - Smaller bundles with only `check` and only `version`, which scripts and monitoring run often.
// - The daemon and its dashboard.
// - Bundles that load on demand: the YAML, age and database libraries, the Chinese messages, and messages that `check` rarely
// needs.
// - The loader that bin/perennial starts.
import { spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { build } from "esbuild";
import { bundleOptions, onlyAscii } from "./bundle-options.mjs";
import { bundlePage } from "./bundle-page.mjs";
import { licencesOf } from "./licences.mjs";
import { findSourceCommit } from "./source-commit.mjs";

const root = resolve(import.meta.dirname, "..");

/**
 * Stubs out child_process for commander, which imports it for a feature that we do not use. The import also loads the network
 * code of Node.js, which adds 5 ms to every start.
 */
const commanderWithoutChildren = {
  name: "commander-without-children",
  setup(builder) {
    builder.onResolve({ filter: /^node:child_process$/ }, ({ importer }) =>
      importer.includes("/commander/") ? { path: "child_process", namespace: "unused" } : undefined,
    );
    builder.onLoad({ filter: /.*/, namespace: "unused" }, () => ({ contents: "module.exports = {};" }));
  },
};

/** Keeps the YAML library in a separate bundle. Most nodes never need it, because kubeadm's own files are parsed without it. */
const yamlBesideUs = {
  name: "yaml-beside-us",
  setup(builder) {
    builder.onResolve({ filter: /^yaml$/ }, () => ({ path: "./yaml.cjs", external: true }));
  },
};

/** The reader of profile files and the schema library are loaded only for a profile file. */
const profileFilesBesideUs = {
  name: "profile-files-beside-us",
  setup(builder) {
    builder.onResolve({ filter: /^\.\/profile-files\.ts$/ }, () => ({
      path: "./profile-files.cjs",
      external: true,
    }));
  },
};

/** Replaces the source file `NAME.ts`, which exports one function, with a call that loads the bundle `NAME.cjs` on first use. */
function functionBesideUs(name, filter, exported) {
  return {
    name: `${name}-beside-us`,
    setup(builder) {
      builder.onResolve({ filter }, () => ({ path: exported, namespace: name }));
      builder.onResolve({ filter: new RegExp(`^\\./${name}\\.cjs$`) }, ({ path }) => ({
        path,
        external: true,
      }));
      builder.onLoad({ filter: /.*/, namespace: name }, () => ({
        contents: `export const ${exported} = (...args) => require("./${name}.cjs").${exported}(...args);`,
      }));
    },
  };
}

/** The schema library is loaded only to parse a cluster file or to validate a repair. */
const schemasBesideUs = [
  functionBesideUs("cluster-file", /\/profile\/cluster-file\.ts$/, "parseClusterFile"),
  functionBesideUs("repair-schema", /^\.\/repair-schema\.ts$/, "findInvalidField"),
];

/** Keeps the age library in a separate bundle, which is loaded only to encrypt or decrypt. */
const ageBesideUs = {
  name: "age-beside-us",
  setup(builder) {
    builder.onResolve({ filter: /^age-encryption$/ }, ({ path }) => ({ path, namespace: "age" }));
    builder.onResolve({ filter: /^\.\/age\.cjs$/ }, ({ path }) => ({ path, external: true }));
    builder.onLoad({ filter: /.*/, namespace: "age" }, () => ({
      contents: 'module.exports = require("./age.cjs");',
    }));
  },
};

/** Keeps the WebSocket and proxy libraries in separate bundles, which are loaded only to forward a port or to use a proxy. */
const networkBesideUs = {
  name: "network-beside-us",
  setup(builder) {
    builder.onResolve({ filter: /^(?:ws|https-proxy-agent|socks)$/ }, ({ path }) => ({
      path: `./${path}.cjs`,
      external: true,
    }));
  },
};

/** Keeps the database clients in a separate bundle, which is loaded only to connect to a database. */
const databasesBesideUs = {
  name: "databases-beside-us",
  setup(builder) {
    builder.onResolve({ filter: /^(?:mysql2|pg)$/ }, () => ({ path: "./databases.cjs", external: true }));
  },
};

/**
 * The source of the database bundle. Each client loads on first use. esbuild tolerates a missing module inside a try block, so
 * the rest still builds if node_modules is older than the lock file.
 */
const databaseClients = `module.exports = {
  get createConnection() { try { return require("mysql2").createConnection; } catch (error) { throw error; } },
  get Client() { try { return require("pg").Client; } catch (error) { throw error; } },
};`;

/** Keeps the daemon's SQLite library in a separate bundle. Its WebAssembly file is copied next to it. */
const sqliteBesideUs = {
  name: "sqlite-beside-us",
  setup(builder) {
    builder.onResolve({ filter: /^node-sqlite3-wasm$/ }, () => ({ path: "./sqlite.cjs", external: true }));
  },
};

/** Keeps the job queue in a separate bundle, which is loaded only with PostgreSQL. */
const jobsBesideUs = {
  name: "jobs-beside-us",
  setup(builder) {
    builder.onResolve({ filter: /^pg-boss$/ }, () => ({ path: "./pg-boss.cjs", external: true }));
  },
};

/** Keeps the OpenID Connect client in a separate bundle, which is loaded at the first single sign-on. */
const oidcBesideUs = {
  name: "oidc-beside-us",
  setup(builder) {
    builder.onResolve({ filter: /^openid-client$/ }, () => ({ path: "./oidc.cjs", external: true }));
  },
};

/** The daemon, its server and its database are loaded by `serve` only. */
const serveBesideUs = {
  name: "serve-beside-us",
  setup(builder) {
    builder.onResolve({ filter: /^\.\/serve\.ts$/ }, () => ({
      path: "./serve.cjs",
      external: true,
    }));
  },
};

/** The export that the command line imports from each Chinese message file. */
const chineseNames = { "catalog/zh.ts": "zh", "catalog/cli/zh.ts": "cliZh" };

/** Keeps the Chinese messages in a separate bundle, which is loaded when the first one is needed. Most users read English. */
const chineseBesideUs = {
  name: "chinese-beside-us",
  setup(builder) {
    builder.onResolve({ filter: /^(?:\.\.?\/)+catalog\/(?:cli\/)?zh\.ts$/ }, ({ path }) => ({
      path: path.slice(path.indexOf("catalog/")),
      namespace: "chinese",
    }));
    builder.onResolve({ filter: /^\.\/chinese\.cjs$/ }, ({ path }) => ({ path, external: true }));
    builder.onLoad({ filter: /.*/, namespace: "chinese" }, ({ path }) => {
      const name = chineseNames[path];
      return { contents: `module.exports = { get ${name}() { return require("./chinese.cjs").${name}; } };` };
    });
  },
};

/** Removes the `meaning` of each catalog entry. Only the generator of the manual reads it, and every start would parse it. */
const withoutReferenceText = {
  name: "without-reference-text",
  setup(builder) {
    builder.onLoad({ filter: /\/report\/catalog\/[a-z-]+\/(?:en|zh)\.ts$/ }, ({ path }) => ({
      contents: readFileSync(path, "utf8").replace(/^ +meaning:\s+["'].*["'],$/gm, ""),
      loader: "ts",
    }));
  },
};

/** The English messages that `check` does not normally print, by topic. src/report reads them through getters, on first use. */
const lateNames = {
  "in-cluster": "inClusterCheck",
  inspect: "inspect",
  restarts: "live",
  plan: "plan",
  reasons: "reasons",
  reconfiguration: "reconfiguration",
  repair: "repair",
  runbook: "runbook",
  runs: "runs",
  stages: "stages",
  steps: "phases, steps",
  lab: "cliLabEn",
};

/** Moves the messages of plans, runs and the lab from the `check` bundle to late.cjs, which is loaded if one is needed. */
const lateBesideUs = {
  name: "late-beside-us",
  setup(builder) {
    builder.onResolve({ filter: /^\.\.?\/[a-z-]+\/en\.ts$/ }, ({ importer, path }) => {
      const [, topic] = path.split("/");
      const isText =
        /\/report\/catalog\/(?:(?:cli|hosts|servers)\/)?en\.ts$/.test(importer) &&
        Object.hasOwn(lateNames, topic);
      return isText ? { path: topic, namespace: "late" } : undefined;
    });
    builder.onResolve({ filter: /^\.\/late\.cjs$/ }, ({ path }) => ({ path, external: true }));
    builder.onLoad({ filter: /.*/, namespace: "late" }, ({ path }) => {
      const getters = lateNames[path]
        .split(", ")
        .map((name) => `get ${name}() { return require("./late.cjs").${name}; }`);
      return { contents: `module.exports = { ${getters.join(", ")} };` };
    });
  },
};

/**
 * Stubs out cluster files, remote hosts, process access, the check inside the cluster, and every command except `name`. The loader
 * uses such a bundle only for that command.
 */
function onlyCommand(name) {
  return {
    name: "only-command",
    setup(builder) {
      const omitted =
        /\/(?:cli\/commands\/[a-z]+\/[a-z-]+|ssh-place|api-place|live|cluster-files|hosted-cluster-file|kubeconfig-target|check-in-cluster|in-cluster-text)\.ts$/;
      builder.onResolve({ filter: /\.ts$/ }, ({ kind, path, resolveDir }) =>
        kind === "dynamic-import" && omitted.test(join(resolveDir, path)) && !path.endsWith(`/${name}.ts`)
          ? { path, namespace: "elsewhere" }
          : undefined,
      );
      builder.onLoad({ filter: /.*/, namespace: "elsewhere" }, () => ({
        contents: 'throw new TypeError("this command is not in this bundle");',
      }));
    },
  };
}

/** Empties `dist` and writes all bundles to it, reproducibly. Returns esbuild's metafiles, which list each bundle's inputs. */
export async function bundle(dist) {
  rmSync(dist, { recursive: true, force: true });
  mkdirSync(dist, { recursive: true });
  const commit = JSON.stringify(findSourceCommit(root)?.hash ?? null);
  const make = async (name, options) => {
    const outfile = join(dist, `${name}.cjs`);
    const { metafile } = await build({
      ...bundleOptions,
      absWorkingDir: root,
      metafile: true,
      outfile,
      ...options,
      define: { ...options.define, SOURCE_COMMIT: commit },
      plugins: [...(options.plugins ?? []), withoutReferenceText],
    });
    onlyAscii(outfile);
    return metafile;
  };
  const entryPoints = [join(root, "src/cli/start.ts")];
  const plugins = [
    commanderWithoutChildren,
    yamlBesideUs,
    ageBesideUs,
    databasesBesideUs,
    networkBesideUs,
    chineseBesideUs,
    profileFilesBesideUs,
  ];
  const yaml = { contents: 'module.exports = require("yaml");', resolveDir: root };
  const age = { contents: 'export { Decrypter, Encrypter } from "age-encryption";', resolveDir: root };
  const chinese = {
    contents: 'export { zh } from "./zh.ts"; export { cliZh } from "./cli/zh.ts";',
    resolveDir: join(root, "src/report/catalog"),
  };
  const late = {
    contents: Object.entries(lateNames)
      .map(([topic, name]) => `export { ${name} } from "./${topic}/en.ts";`)
      .join("\n"),
    resolveDir: join(root, "src/report/catalog"),
  };
  const metafiles = [
    await make("perennial", { entryPoints, plugins: [...plugins, ...schemasBesideUs, serveBesideUs] }),
    await make("check", {
      entryPoints,
      plugins: [...plugins, ...schemasBesideUs, onlyCommand("check"), lateBesideUs],
    }),
    await make("version", {
      entryPoints,
      plugins: [...plugins, ...schemasBesideUs, onlyCommand("version"), lateBesideUs],
    }),
    await make("serve", {
      entryPoints: [join(root, "src/cli/commands/serve/serve.ts")],
      // The daemon writes dates in local time in both languages, so they have to share one copy of report/time.ts.
      plugins: [
        ...plugins.filter((plugin) => plugin !== chineseBesideUs),
        sqliteBesideUs,
        jobsBesideUs,
        oidcBesideUs,
      ],
    }),
    await make("pg-boss", {
      stdin: { contents: 'export { PgBoss } from "pg-boss";', resolveDir: root },
      external: ["pg-native"],
    }),
    await make("oidc", { stdin: { contents: 'export * from "openid-client";', resolveDir: root } }),
    await make("sqlite", {
      stdin: { contents: 'module.exports = require("node-sqlite3-wasm");', resolveDir: root },
    }),
    await make("yaml", { stdin: yaml }),
    await make("profile-files", {
      entryPoints: [join(root, "src/app/target/profile-files.ts")],
      plugins: [yamlBesideUs],
    }),
    await make("cluster-file", {
      entryPoints: [join(root, "src/core/profile/cluster-file.ts")],
      plugins: [yamlBesideUs],
    }),
    await make("repair-schema", { entryPoints: [join(root, "src/core/plan/repair/repair-schema.ts")] }),
    await make("age", { stdin: age }),
    await make("ws", {
      stdin: { contents: 'export { Receiver, Sender } from "ws";', resolveDir: root },
      // The optional native add-ons of ws are never loaded.
      define: { "process.env.WS_NO_BUFFER_UTIL": '"1"', "process.env.WS_NO_UTF_8_VALIDATE": '"1"' },
      external: ["bufferutil", "utf-8-validate"],
    }),
    await make("https-proxy-agent", {
      stdin: { contents: 'export { HttpsProxyAgent } from "https-proxy-agent";', resolveDir: root },
    }),
    await make("socks", { stdin: { contents: 'export { SocksClient } from "socks";', resolveDir: root } }),
    await make("databases", {
      stdin: { contents: databaseClients, resolveDir: root },
      external: ["pg-native"],
    }),
    await make("chinese", { stdin: chinese, plugins: [yamlBesideUs] }),
    await make("late", { stdin: late, plugins: [yamlBesideUs] }),
    await bundlePage(join(dist, "web")),
  ];
  const wasm = "node-sqlite3-wasm.wasm";
  copyFileSync(join(root, "node_modules/node-sqlite3-wasm/dist", wasm), join(dist, wasm));
  copyFileSync(join(root, "src/cli/loader.cjs"), join(dist, "loader.cjs"));
  onlyAscii(join(dist, "loader.cjs"));
  writeFileSync(join(dist, "THIRD-PARTY-LICENSES"), licencesOf(root, metafiles));
  const manual = spawnSync(process.execPath, [join(dist, "loader.cjs"), "manual", "--lang", "en"]);
  if (manual.status !== 0) throw new Error(`the manual page was not made: ${String(manual.stderr)}`);
  writeFileSync(join(dist, "perennial.1"), manual.stdout);
  return metafiles;
}
