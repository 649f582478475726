// Checks every import in src/ and web/ against the layers in docs/development/architecture.md.
import { readFileSync, readdirSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { describe, expect, it } from "vitest";

const src = resolve(import.meta.dirname, "../src");
const core = ["model", "pki", "formats", "codec", "config", "profile", "checks", "plan"];
const drivers = [
  "system",
  "files",
  "network",
  "ssh",
  "runtime",
  "etcd",
  "sql",
  "kubernetes",
  "archive",
  "discovery",
];

/** The packages that each directory may import. Any other external import is a violation. */
const packages: Record<string, readonly string[]> = {
  core: ["node:crypto", "node:buffer", "yaml", "valibot", "get-east-asian-width"],
  engine: [],
  report: ["node:util"],
};

function sources(dir: string): string[] {
  return readdirSync(dir, { withFileTypes: true }).flatMap((entry) => {
    const path = join(dir, entry.name);
    if (entry.isDirectory()) return sources(path);
    return /\.tsx?$/.test(entry.name) ? [path] : [];
  });
}

const readSource = (path: string): string => readFileSync(path, "utf8");

function importsOf(path: string, read = readSource): string[] {
  const text = read(path);
  const pattern =
    /(?:^|\n)\s*(?:import|export)\s[^;'"]*?from\s*["']([^"']+)["']|import\(\s*["']([^"']+)["']\s*\)|(?:^|\n)import\s*["']([^"']+)["']/g;
  return [...text.matchAll(pattern)].map((m) => m[1] ?? m[2] ?? m[3] ?? "");
}

/** Returns at least one cycle for each group of files that import one another. */
function findCycles(files: readonly string[], read = readSource): readonly (readonly string[])[] {
  const unvisited = new Set(files);
  const visit = (file: string, importers: readonly string[]): readonly (readonly string[])[] => {
    if (importers.includes(file)) return [importers.slice(importers.indexOf(file))];
    if (!unvisited.delete(file)) return [];
    return importsOf(file, read)
      .filter((name) => name.startsWith("."))
      .flatMap((name) => visit(resolve(dirname(file), name), [...importers, file]));
  };
  return files.flatMap((file) => visit(file, []));
}

/** Returns the directories of a source file below src/: ["core", "pki"], ["engine"], ["drivers", "ssh"]. */
function place(path: string): readonly string[] {
  return relative(src, dirname(path)).split("/");
}

function isAllowed(from: readonly string[], to: readonly string[], target: string): boolean {
  const [a, b] = [from[0], to[0]];
  const isInOrder = (order: readonly string[]): boolean =>
    order.includes(to[1] ?? "") && order.indexOf(to[1] ?? "") <= order.indexOf(from[1] ?? "");
  if (a === "core") return b === "core" && isInOrder(core);
  if (a === "engine") return b === "core" || b === "engine";
  if (a === "report") return b === "core" || b === "report";
  if (a === "drivers") {
    if (b === "core") return true;
    if (b === "engine") return /\/ports(\.ts|\/)/.test(target) || target.endsWith("failpoints.ts");
    return b === "drivers" && isInOrder(drivers);
  }
  if (a === "app") return ["core", "engine", "drivers", "report", "app"].includes(b ?? "");
  // The CLI has one command for the lab and one for the daemon.
  if (a === "cli" && (b === "lab" || b === "daemon"))
    return from.join("/") === `cli/commands/${b === "lab" ? "lab" : "serve"}`;
  if (a === "cli" || a === "daemon") return ["app", "report", "core", a].includes(b ?? "");
  // Its simulators use gRPC and read /proc like the drivers.
  if (a === "lab" && b === "drivers") return to[1] === "system" || to[1] === "network";
  if (a === "lab") return ["app", "report", "core", "lab"].includes(b ?? "");
  return false;
}

/**
 * Returns the literals with two or more words in the arguments of `foreignText`. Skips the parameters of a localized usage message,
 * which are flags and their values.
 */
function listForeignPhrases(source: string): readonly string[] {
  return [...source.matchAll(/\bforeignText\((?!\s*(?:cliMessages\(|usage\.))/g)].flatMap((call) => {
    const literals: string[] = [];
    let depth = 0;
    for (const [token] of source
      .slice(call.index)
      .matchAll(/"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|`[^`]*`|[()]/g)) {
      if (token === "(") depth += 1;
      else if (token === ")") depth -= 1;
      else literals.push(token.slice(1, -1));
      if (depth === 0) break;
    }
    return literals.filter((text) => {
      const words = text.replace(/\$\{[^}]*\}/g, "").split(/\s+/);
      return words.filter((word) => /^\(?[A-Za-z][A-Za-z']+[,.:;?)]*$/.test(word)).length >= 2;
    });
  });
}

describe("the layering of imports", () => {
  const files = sources(src);

  it("finds the source files to check", () => {
    expect(files.length).toBeGreaterThan(5);
  });

  it("is respected by every source file", () => {
    const offences = files.flatMap((file) =>
      importsOf(file).flatMap((name) => {
        const from = place(file);
        if (!name.startsWith(".")) {
          const allowed = packages[from[0] ?? ""];
          if (!allowed || allowed.includes(name)) return [];
          return [`${relative(src, file)} imports package ${name}`];
        }
        const target = resolve(dirname(file), name);
        if (!target.startsWith(src)) {
          return /profiles\/|package\.json$/.test(target)
            ? []
            : [`${relative(src, file)} leaves src for ${name}`];
        }
        return isAllowed(from, place(target), target) ? [] : [`${relative(src, file)} imports ${name}`];
      }),
    );
    expect(offences).toEqual([]);
  });

  it("has no cycles, counting type imports, re-exports and dynamic imports", () => {
    const all = [...files, ...sources(resolve(src, "../bench"))];
    expect(findCycles(all).map((cycle) => cycle.map((file) => relative(src, file)).join(" > "))).toEqual([]);
  });

  it.each([
    'import { a } from "./a.ts";',
    'import type {\n  A,\n} from "./a.ts";',
    'import "./a.ts";',
    'export type { A } from "./a.ts";',
    'export * from "./a.ts";',
    'const load = () => import("./a.ts");',
    'type A = typeof import("./a.ts");',
  ])("detects a cycle that is closed by %j", (statement) => {
    const [a, b] = [join(src, "a.ts"), join(src, "b.ts")];
    const read = (file: string): string => (file === a ? 'import { b } from "./b.ts";' : statement);
    expect(findCycles([a, b], read)).toEqual([[a, b]]);
  });

  it("lets the dashboard import only the document types from the daemon", () => {
    const web = resolve(src, "../web");
    const pages = sources(web);
    expect(pages.length).toBeGreaterThan(5);
    const offences = pages.flatMap((file) => {
      const types = readFileSync(file, "utf8").matchAll(/(?:^|\n)import type [^;]*?from "([^"]+)"/g);
      const onlyTypes = new Set([...types].map(([, name]) => name));
      return importsOf(file).flatMap((name) => {
        const target = resolve(dirname(file), name);
        const isAllowedThere = name.startsWith(".")
          ? target.startsWith(`${web}/`) ||
            (target === join(src, "daemon/views/documents.ts") && onlyTypes.has(name))
          : /^preact(?:\/hooks)?$/.test(name);
        return isAllowedThere ? [] : [`${relative(web, file)} imports ${name}`];
      });
    });
    expect(offences).toEqual([]);
  });

  it("lets only the registry import the built-in profiles", () => {
    const tables = /\/core\/profile\/(?:builtin[a-z-]*|[a-z]+\.gen)\.ts$/;
    const importers = files.filter(
      (file) =>
        !tables.test(file) && importsOf(file).some((name) => tables.test(resolve(dirname(file), name))),
    );
    expect(importers.map((file) => relative(src, file))).toEqual(["app/target/profile-registry.ts"]);
  });

  it("decodes refusals only where a stored plan or the output of a child process is read", () => {
    const decoder = join(src, "core/model/plan/decode-refusal.ts");
    const importers = files.filter((file) =>
      importsOf(file).some((name) => resolve(dirname(file), name) === decoder),
    );
    expect(importers.map((file) => relative(src, file)).toSorted()).toEqual([
      "core/plan/common/parse-plan.ts",
      "daemon/commands/real-commands.ts",
      "daemon/commands/run-output.ts",
      "daemon/requests.ts",
      "engine/journal/runs.ts",
    ]);
  });

  it("decodes reasons only where a stored record or the output of a child process is read", () => {
    const decoder = join(src, "core/model/decode-reason.ts");
    const importers = files.filter((file) =>
      importsOf(file).some((name) => resolve(dirname(file), name) === decoder),
    );
    expect(importers.map((file) => relative(src, file)).toSorted()).toEqual([
      // Plan files, and the errors in the output of a run.
      "core/model/plan/decode-refusal.ts",
      // The dependants in the output of a paused rotation.
      "daemon/commands/run-output.ts",
      // The findings in the output of a scan.
      "daemon/commands/scan-document.ts",
      "daemon/model/decode-records.ts",
      "engine/stages/outcomes.ts",
      "engine/steps/rotation/follow-keys.ts",
      // The status that a simulated host reports.
      "lab/namespace-status.ts",
      // The skipped steps and the failure in a journal.
      "report/text/runs/run-report.ts",
      "report/text/runs/runs-text.ts",
    ]);
  });

  it("does not mark Perennial's own sentences as foreign text", () => {
    const literals = files.flatMap((file) =>
      listForeignPhrases(readSource(file)).map((text) => `${relative(src, file)}: ${text}`),
    );
    expect(literals).toEqual([
      // The simulator imitates a message of OpenSSH.
      "daemon/simulation/clusters.ts: ssh: connect to host port 22: Connection timed out",
    ]);
  });

  it.each([
    ['foreignText("no pod")', 1],
    ["foreignText(\n  `${rows.length} rows have this key`,\n)", 1],
    ['foreignText(first(lines) || "no message")', 1],
    ['f(foreignText("--log-lines"), "two words")', 0],
    ["foreignText(`${file}: ${errnoOf(cause)}`)", 0],
  ])("counts the phrases in %j", (source, count) => {
    expect(listForeignPhrases(source)).toHaveLength(count);
  });

  it("uses the released sentences only to write and read the stored form of reasons", () => {
    const table = join(src, "core/model/released-reasons.ts");
    const importers = files.filter((file) =>
      importsOf(file).some((name) => resolve(dirname(file), name) === table),
    );
    expect(importers.map((file) => relative(src, file)).toSorted()).toEqual([
      "core/model/decode-reason.ts",
      "core/model/reason-codes.ts",
      "core/model/reason.ts",
    ]);
  });

  it("keeps advice separate from wording", () => {
    const isWording = (file: string): boolean => /\/report\/catalog\/(?:.*\/)?(?:en|zh)\.ts$/.test(file);
    const isAdvice = (file: string): boolean =>
      /\/report\/(?:commands\/.*|catalog\/(?:.*\/advice|action|at-address|ended-run|subject)\.ts)$/.test(
        file,
      );
    const isBuilder = (file: string): boolean =>
      isAdvice(file) || /\/(?:tool-command|program-name|manual-steps)\.ts$/.test(file);
    const crossing = files.filter((file) => {
      const targets = importsOf(file).map((name) => resolve(dirname(file), name));
      return isAdvice(file) ? targets.some(isWording) : isWording(file) && targets.some(isBuilder);
    });
    // The type of an action follows from its English wording.
    expect(crossing.map((file) => relative(src, file))).toEqual(["report/catalog/action.ts"]);
  });

  it("keeps the engine from inspecting file records and contents", () => {
    const offences = files
      .filter((file) => place(file)[0] === "engine")
      .filter((file) =>
        /\b(?:uid|gid|mtimeMs|xattrs)\b|(?<!key)\.mode\b|content\.form/.test(readFileSync(file, "utf8")),
      );
    expect(offences).toEqual([]);
  });

  it("keeps clocks and randomness out of core and engine", () => {
    const offences = files
      .filter((file) => ["core", "engine"].includes(place(file)[0] ?? ""))
      // Data files: profiles and shell functions, which are not TypeScript code.
      .filter((file) => !file.endsWith(".gen.ts"))
      .flatMap((file) =>
        readFileSync(file, "utf8")
          .split("\n")
          .map((line) => line.replace(/\/\/.*$|^\s*\*.*$|^\s*\/\*\*.*\*\/$/, ""))
          .flatMap((line, index) =>
            /\bDate\.now\(|new Date\(\)|Math\.random\(|randomBytes|performance\.now|(?<![/-])process\./.test(
              line,
            )
              ? [`${relative(src, file)}:${index + 1}`]
              : [],
          ),
      );
    expect(offences).toEqual([]);
  });
});

/** Returns the files below the directories whose text matches, except those below `except`. */
function grep(pattern: RegExp, directories: readonly string[], except = "none"): readonly string[] {
  return directories
    .flatMap((directory) => sources(join(src, directory)))
    .filter((file) => pattern.test(readFileSync(file, "utf8")))
    .map((file) => relative(src, file))
    .filter((file) => !file.startsWith(`${except}/`));
}

describe("the parameters of findings", () => {
  it("are declared next to the checks", () => {
    const declaring = grep(/interface FindingParams \{\n/, ["."]);
    expect(declaring.length).toBeGreaterThan(5);
    expect(declaring.filter((file) => !/^(?:core\/checks|app\/queries)\//.test(file))).toEqual([]);
  });
});

describe("the Kubernetes driver", () => {
  it("is the only code that knows the API's paths and the status of pods", () => {
    expect(grep(/\/api\/v1\/|containerStatuses/, ["app", "drivers"], "drivers/kubernetes")).toEqual([]);
  });

  it("parses resources with schemas", () => {
    expect(grep(/objectOrEmpty/, ["drivers/kubernetes/resources", "drivers/kubernetes/restart"])).toEqual([]);
  });
});

describe("the run driver", () => {
  it("imports the code of particular operations only in its steps and ports, with these exceptions", () => {
    const ofOperation =
      /\/(?:operation-kind|repair|(?:key-)?rotation|reconfigure|reconfiguration)(?:\/|\.ts$)/;
    const imports = sources(join(src, "engine"))
      .filter((file) => !["steps", "ports"].includes(place(file)[1] ?? ""))
      .flatMap((file) =>
        importsOf(file)
          .filter((name) => ofOperation.test(name))
          .map((name) => `${relative(src, file)}: ${basename(name)}`),
      );
    expect(imports.toSorted()).toEqual([
      // The runs of an unfinished rotation are not pruned.
      "engine/journal/runs.ts: retained-runs.ts",
      // A saved repair may write only certain fields.
      "engine/run/check-plan.ts: validate-repair.ts",
      // A run that is part of a rotation's rollback ends as rolled back.
      "engine/run/drive.ts: operation-kind.ts",
      // A rolling run needs to know whether it renews certificates.
      "engine/run/roll.ts: operation-kind.ts",
      // During a rotation, a reissued certificate includes the cross-signed CA.
      "engine/stages/reissue-secret.ts: ca-history.ts",
      // A rotation plans its own API stages.
      "engine/stages/run-stages.ts: plan-key-stage.ts",
    ]);
  });

  it("does not branch on the operation outside the steps", () => {
    // Reading these fields needs no import, and would bypass the rule above.
    const field = String.raw`\b(?:repair|rotation|reconfiguration)\b`;
    const access = new RegExp(
      String.raw`plan\.${field}|\{[^{}]*${field}[^{}]*\}(?: = (?:\w+\.)*plan|: Plan)\b`,
    );
    expect(grep(access, ["engine", "cli"], "engine/steps")).toEqual([
      // These commands apply or preview a repair.
      "cli/commands/renew/renew.ts",
      "cli/commands/repair/repair.ts",
      "cli/commands/serve/serve-operation.ts",
    ]);
  });

  it("is started only by the loop of the operations", () => {
    expect(grep(/(?:await|return|=>)\s+(?:applyPlan|resume|rollback)\(target/, ["."])).toEqual([
      "app/operations/run-operation.ts",
    ]);
  });

  it("has one writer of API objects", () => {
    expect(grep(/\bapi\.write\(|Api\(context\)\.write\(/, ["engine", "app"])).toEqual([
      "engine/steps/api/write-objects.ts",
    ]);
  });
});

describe("the use cases", () => {
  it("are arranged as target, snapshot, operations and queries", () => {
    const directories = new Set(sources(join(src, "app")).flatMap((file) => place(file)[1] ?? []));
    expect([...directories].toSorted()).toEqual(["operations", "queries", "snapshot", "target"]);
  });

  it("reach the drivers only through the target and the snapshot", () => {
    expect(grep(/\/drivers\//, ["app"]).filter((file) => !/^app\/(?:target|snapshot)\//.test(file))).toEqual(
      [],
    );
  });

  it("are not imported by the target or the snapshot", () => {
    expect(grep(/\.\.\/(?:operations|queries)\//, ["app/target", "app/snapshot"])).toEqual([]);
  });

  it("get their target from one function", () => {
    expect(grep(/(?<!function )\bopen(?:Node|Cluster|KubeconfigTarget)\(/, ["app", "cli"])).toEqual([
      "app/target/open-target.ts",
    ]);
  });

  it("read the snapshot themselves, so that a command only parses and prints", () => {
    expect(grep(/\b(?:readSnapshot|withSnapshot|withDiscovery|gather)\(/, ["cli"])).toEqual([]);
  });

  it("do not check again after planning", () => {
    expect(grep(/\bcheckTarget\(/, ["app/operations", "cli"])).toEqual(["cli/commands/check/check.ts"]);
  });
});

describe("the configuration files", () => {
  it("have one reader from bytes to text", () => {
    const readers = grep(/\bparse(?:Cluster|WebConfig|NotifyConfig|ProfileFile)\(|\bpeekConfigFile\(/, ["."]);
    expect(readers.length).toBeGreaterThan(5);
    const decoders = grep(/decodeTextFile|TextDecoder|\breadFile\(|"utf-?8"/, ["."]);
    expect(readers.filter((file) => decoders.includes(file))).toEqual(["app/target/config-file.ts"]);
  });

  it("have one YAML parser and one validation", () => {
    const owners = ["core/config", "core/profile", "app/target", "cli", "daemon"];
    expect(grep(/\b(?:parseYaml|loadYaml)\(|from "yaml"/, owners)).toEqual([
      "core/config/config-document.ts",
    ]);
    // The schemas of HTTP requests are not those of files.
    expect(grep(/\bv\.(?:safeParse|parse)\(/, owners).toSorted()).toEqual([
      "core/config/config-schema.ts",
      "core/config/parse-config.ts",
      "daemon/http/route.ts",
    ]);
    expect(
      grep(/\bv\.(?:\w*[oO]bject|picklist|array|record|union)\(/, ["core/profile", "daemon/notify"]),
    ).toEqual([]);
  });

  it("share one duration parser with the flags", () => {
    // A choice of units in a pattern, a number that is captured before a unit, or a table of units.
    const units =
      /\[(?!why\])[smhdwy%]{2,}\]|\((?:\?:)?(?:(?:ms|[smhdwy])\|)+(?:ms|[smhdwy])\)|\\d[+*]\)(?:ms|[smhdwy])\b|\b[mhd]: (?:60|3_?600|86_?400)/;
    expect(grep(units, ["."])).toEqual(["core/model/duration.ts"]);
  });
});
