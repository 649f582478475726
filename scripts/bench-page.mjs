// docs/development/benchmarks.md from what was measured; each part says when and on which machine.
import { clusterSections } from "./bench-cluster-page.mjs";

/**
 * A line of a table: medians in milliseconds. Ratios are taken round by round: the machine's speed drifts, its ratios less so. A goal of a `least` asks how
 * many times faster ours is; every other ratio is ours divided by theirs.
 */
export function row(what, against, [ours, theirs], goal) {
  const [over, under] = goal?.least === undefined ? [ours, theirs] : [theirs, ours];
  const ratio = median(over.map((ms, index) => ms / under[index]));
  return { what, against, ours: median(ours), theirs: median(theirs), ratio, goal };
}

function median(values) {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN;
}

/** The page; `results` has, for each part that was ever measured, `{ on, data }` (scripts/bench.mjs). */
export function page(results) {
  const parts = [
    head,
    clusterSections,
    filesPart,
    parsePart,
    callsPart,
    searchPart,
    labPart,
    hostsPart,
    browserPart,
    rollPart,
    daemonPart,
  ];
  return `${parts.flatMap((part) => part(results)).join("\n")}\n`;
}

function head() {
  return [
    "# Benchmarks",
    "",
    "Written by `npm run bench`; `npm run bench -- PART...` measures some parts again and leaves the others: `recover-one`, `recover-three`, `load-all`, `load-authority`, `files`, `parse`, `calls`, `search`, `lab`, `hosts`, `roll`, `daemon`.",
    "Whole processes, run in turn, round after round; the ratio is the median of the rounds' ratios. Absolute times are medians and",
    "belong to the machine; read the ratios. The ratio of parsing says how many times faster ours is, every other one is ours divided by theirs.",
    "",
  ];
}

function section(title, { on }, ...lines) {
  return [`## ${title}`, "", ...lines.flat(), "", `Measured on ${on}.`, ""];
}

function filesPart({ files }) {
  if (!files) return [];
  const { rows, rounds, kubeadm } = files.data;
  const rest = kubeadm ? `kubeadm ${kubeadm}` : "no kubeadm there, so nothing is said of it";
  return section("One node's files", files, `${rounds} rounds; ${rest}.`, "", table("ms", 1, rows));
}

function parsePart({ parse }) {
  return parse ? section("Parsing", parse, table("ms", 1, parse.data)) : [];
}

/** Besides the tool's own Secrets, in which runs are kept. */
function callsPart({ calls }) {
  if (!calls) return [];
  const { objects, all } = calls.data;
  const most = Math.max(...objects.map(({ reads }) => reads));
  return section(
    "API calls of a hosted mesh",
    calls,
    `One renewal, files alone, on objects in memory (\`scripts/bench-calls.ts\`): ${all} calls, those for the run's own Secrets included. The goal is one read, one dry run and one write an object: ${most > 1 ? "**missed** by the reads" : "met"}.`,
    "",
    "| object | reads | dry runs | writes |",
    "| --- | --- | --- | --- |",
    ...objects.map(({ object, reads, dry, writes }) => `| \`${object}\` | ${reads} | ${dry} | ${writes} |`),
  );
}

function searchPart({ search }) {
  if (!search) return [];
  const { timed, large, ours, theirs, largeMs, peakMib } = search.data;
  const count = (number) => number.toLocaleString("en-US");
  return section(
    "The search for copies in the API",
    search,
    `A real kube-apiserver and etcd on loopback, ${ours.length} rounds (\`scripts/bench-search.ts\`). Half of the Secrets are RSA pairs, half hold 2 KiB of random bytes, and one in 100 is a stale copy.`,
    "Ours is a process that runs the search of `plan` and `verify` alone, without reading a node or listing pods.",
    "",
    table("ms", 0, [
      row(`search ${count(timed)} Secrets`, "`kubectl get secrets -A -o json`", [ours, theirs], {
        most: 0.8,
      }),
    ]),
    "",
    `With ${count(large)} Secrets, one search takes ${(largeMs / 1000).toFixed(1)} s and at most ${peakMib.toFixed(0)} MiB of memory. The goal of 300 MiB is ${peakMib < 300 ? "met" : "**missed**"}.`,
  );
}

/** No other tool works on the lab: the other time is that of the same renewal on the files alone. */
function labPart({ lab }) {
  if (!lab) return [];
  const { live, files } = lab.data;
  const what = "one host, all expired, `renew --yes` until everything served is proved";
  return section(
    "The lab",
    lab,
    "`perennial lab`, real etcd, stand-ins beside it, at Kubernetes' own pace (`scripts/bench-lab.mjs`).",
    "",
    table("s", 2, [row(what, "the same, files alone (`--no-probe`)", [live, files], null)]),
  );
}

function hostsPart({ hosts }) {
  if (!hosts) return [];
  return section(
    "Many hosts",
    hosts,
    "`check -f` over SSH, one sshd that shows every login a control plane of its own; at most 32 hosts at a time (`scripts/bench-hosts.mjs`).",
    "Ours is one process, its memory the most that the kernel has seen; sshd, the far shells and ssh itself share the machine with it.",
    "",
    "| hosts | wall time, s | a host, ms | largest memory, MiB |",
    "| --- | --- | --- | --- |",
    hosts.data.map(
      ({ count, ms, peakMib }) =>
        `| ${count} | ${(ms / 1000).toFixed(1)} | ${(ms / count).toFixed(0)} | ${peakMib.toFixed(0)} |`,
    ),
  );
}

/** A screen that is drawn 60 times a second leaves 16.7 ms; what answers within 200 ms is felt as prompt. */
function browserPart({ browser }) {
  if (!browser) return [];
  const what = { scroll: "scroll", search: "search while typing", range: "change the months shown" };
  const mostMs = { scroll: 50, search: 200, range: 200 };
  return section(
    "The page with many clusters",
    browser,
    "`perennial serve --simulate N` in chromium, by its own tracing (`npm run bench -- browser`): processor time of single tasks of the page's main thread, during which it draws nothing.",
    "",
    "| clusters | certificates | | 95 % of tasks within, ms | longest, ms | goal |",
    "| --- | --- | --- | --- | --- | --- |",
    browser.data.flatMap(({ clusters, certificates, tasks }) =>
      Object.entries(tasks).map(([name, { longest, usual }]) => {
        const goal = `<= ${mostMs[name]} ms: ${longest <= mostMs[name] ? "met" : "**missed**"}`;
        return `| ${clusters} | ${certificates.toLocaleString("en-US")} | ${what[name]} | ${usual.toFixed(0)} | ${longest.toFixed(0)} | ${goal} |`;
      }),
    ),
  );
}

function rollPart({ roll }) {
  if (!roll) return [];
  const { gaps, times, isOfOld } = roll.data;
  return section(
    "A roll under load",
    roll,
    "Three lab nodes. One write after the other, each begun at the next of three members, tried at the others when one refuses or does not answer within",
    "700 ms (`scripts/write-load.mjs`); every member is asked for its health ten times a second. Restarts, reloads and gates are those of the run's",
    "journal; an API server that reads its new files by itself is waited for up to a minute.",
    "",
    table("ms", 0, gaps),
    "",
    table("s", 1, times),
    "",
    isOfOld ? ["Drawn is the harder of the two: an etcd whose members have to be stopped.", ""] : [],
    "![Writes, healthy members and restarts during a rolling renewal of three masters](../images/roll-under-load.svg)",
  );
}

function daemonPart({ daemon }) {
  if (!daemon) return [];
  const { clusters, certificates, megabytes, first, rounds } = daemon.data;
  const scrapes = rounds.flatMap((round) => round.scrapes);
  const all = (items, value) => items.map((item) => value(item));
  const memory = all(rounds, ({ mib }) => mib);
  const views = all(rounds, ({ view }) => view);
  const line = (what, values, most, digits = 0) => {
    const largest = Math.max(...values);
    const over = values.filter((value) => value > most).length;
    const met = over === 0 ? "met" : `**missed** by ${over} of ${values.length}`;
    const goal = most === null ? "" : `<= ${most}: ${met}`;
    return `| ${what} | ${median(values).toFixed(digits)} | ${largest.toFixed(digits)} | ${goal} |`;
  };
  return section(
    "The daemon",
    daemon,
    `\`perennial serve --simulate ${clusters}\`: ${certificates.toLocaleString("en-US")} certificates, ${rounds.length} minutes from when all were looked at (\`scripts/bench-daemon.mjs\`), with a scrape`,
    `every 30 s (${megabytes.toFixed(0)} MB of text, asked for as gzip) and the page's overview every minute. Looks are invented: real ones are processes of their own.`,
    `Memory was ${memory[0].toFixed(0)} MiB in the first minute and ${memory.at(-1).toFixed(0)} MiB in the last one. Times include waiting for a core where the machine has other work, processor times do not.`,
    "",
    "| what | median | largest | goal |",
    "| --- | --- | --- | --- |",
    line(
      "a scrape, ms",
      all(scrapes, ({ ms }) => ms),
      1000,
    ),
    line(
      "a scrape, processor time of the daemon, ms",
      all(scrapes, ({ cpuMs }) => cpuMs),
      null,
    ),
    line(
      "the overview, ms",
      all(views, ({ ms }) => ms),
      1000,
    ),
    line("the overview right after the start, ms", [first.ms], 1000),
    line("resident memory, MiB", memory, 500),
    line(
      "share of a core over a minute, %",
      all(rounds, ({ share }) => share * 100),
      5,
      1,
    ),
  );
}

function table(unit, digits, rows) {
  const number = (ms) => (unit === "s" ? ms / 1000 : ms).toFixed(digits);
  return [
    `| what | against | ours, ${unit} | theirs, ${unit} | ratio | goal | |`,
    "| --- | --- | --- | --- | --- | --- | --- |",
    ...rows.map(
      (one) =>
        `| ${one.what} | ${one.against} | ${number(one.ours)} | ${number(one.theirs)} | **${one.ratio.toFixed(2)}x** | ${verdict(one)} | ${one.note ?? ""} |`,
    ),
  ];
}

function verdict({ ratio, goal, ours, isMet = true }) {
  if (!goal) return "";
  const told = (words, holds) => `${words}: ${holds && isMet ? "met" : "**missed**"}`;
  if (goal.mostMs !== undefined) {
    const most = goal.mostMs < 1000 ? `${goal.mostMs} ms` : `${goal.mostMs / 1000} s`;
    return told(`<= ${most}`, ours <= goal.mostMs);
  }
  return goal.most === undefined
    ? told(`>= ${goal.least}x`, ratio >= goal.least)
    : told(`<= ${goal.most}x`, ratio <= goal.most);
}
