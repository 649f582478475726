// Starts the test bundle, perennial.cjs in this directory, from a V8 code cache, which saves a third of a short command's time.
// With PERENNIAL_KEEP_CACHE, the cache is written on exit.
"use strict";
const { existsSync, readFileSync, writeFileSync } = require("node:fs");
const path = require("node:path");
const { blockFixtureHosts, identifyNetwork } = require("./fixture-hosts.cjs");
const { compile, start } = require("./loader.cjs");
const { longDeadlines } = require("./long-deadlines.cjs");
const { useStock } = require("./quick-keys.cjs");

// A lab's own network has no route to other machines, and in a rehearsal its hosts have a fixture's addresses.
if (identifyNetwork() === readFileSync(path.join(__dirname, "network"), "utf8")) blockFixtureHosts();
useStock(path.join(__dirname, "../keys"));
// Shells, daemons and labs start commands with an environment of their own.
process.env["PERENNIAL_DEADLINES"] ??= longDeadlines;

const filename = path.join(__dirname, "perennial.cjs");
const cache = path.join(__dirname, "perennial.cache");
const cachedData = existsSync(cache) ? readFileSync(cache) : undefined;
const script = compile(readFileSync(filename, "latin1"), filename, cachedData);
if (process.env["PERENNIAL_KEEP_CACHE"])
  process.once("exit", () => writeFileSync(cache, script.createCachedData()));
start(script, filename);
