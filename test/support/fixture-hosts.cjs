// Keeps tests from contacting the hosts that fixtures name. On a developer's network, another machine may have such an address.
"use strict";
const { existsSync, readFileSync, readlinkSync } = require("node:fs");
const { Socket } = require("node:net");
const { networkInterfaces } = require("node:os");

/** The ranges of RFC 5737, RFC 3849 and RFC 1918, and example domains. Labs use none of them. */
const fixtureHost =
  /^(?:192\.0\.2|198\.51\.100|203\.0\.113|10|172\.(?:1[6-9]|2\d|3[01])|192\.168)\.[\d.]+$|^2001:db8:|(?:^|\.)example(?:\.\w+)?$/;

const connect = Reflect.get(Socket.prototype, "connect");

/** @param {string} host */
function isOtherMachine(host) {
  if (!fixtureHost.test(host)) return false;
  const addresses = Object.values(networkInterfaces()).flatMap((all = []) =>
    all.map(({ address }) => address),
  );
  // A test machine can map a fixture's name to loopback.
  const hosts = existsSync("/etc/hosts") ? readFileSync("/etc/hosts", "utf8") : "";
  const names = (hosts.match(/^127\..*/gm) ?? []).flatMap((line) => line.split(/\s+/));
  return ![...addresses, ...names].includes(host);
}

/** Makes every TCP connection of this process to such a host fail, as it does on a machine without a route to it. */
function blockFixtureHosts() {
  Socket.prototype.connect = function (...args) {
    // `net.connect` passes its arguments as an array.
    const [options] = args.flat();
    const { host = "", port, path, lookup } = options;
    if (path || lookup || !isOtherMachine(host)) return connect.apply(this, args);
    const error = Object.assign(new Error(`connect ENETUNREACH ${host}:${port} (blocked in tests)`), {
      code: "ENETUNREACH",
    });
    // A failed lookup ends the attempt before any packet is sent.
    return connect.call(this, {
      port,
      host: "blocked.invalid",
      lookup: (_name, _options, done) => setImmediate(() => done(error)),
    });
  };
}

/** Identifies the network namespace of this process. The result is empty on a system without namespaces. */
function identifyNetwork() {
  return existsSync("/proc/self/ns/net") ? readlinkSync("/proc/self/ns/net") : "";
}

module.exports = { blockFixtureHosts, identifyNetwork };
