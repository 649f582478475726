// Reading another machine's clock over HTTP, and finding the newest file in a directory.
import { mkdirSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, describe, expect, it, beforeEach } from "vitest";
import { findNewestChangeUnder } from "../../../src/drivers/discovery/files/newest-change.ts";
import { fetchPeerTime } from "../../../src/drivers/network/peer-clock.ts";
import { neverMs, setDeadlines } from "../../support/deadlines.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { closeServers, http, silent } from "../../support/tls-server.ts";

beforeEach(() => setDeadlines({ peerClock: 60_000 }));
afterAll(closeServers);

const urlOf = ({ host, port }: { readonly host: string; readonly port: number }): string =>
  `http://${host}:${port}`;

describe("another machine", () => {
  it("reports its time regardless of the response status", async () => {
    const at = Date.UTC(2028, 0, 1);
    const url = urlOf(
      await http((_, response) => {
        response.writeHead(401, { date: new Date(at).toUTCString() }).end("no");
      }),
    );
    const answer = await fetchPeerTime(url);
    expect(answer).toMatchObject({ endpoint: url, at });
    expect(Math.abs((answer?.askedAt ?? 0) - Date.now())).toBeLessThan(60_000);
  });

  it("reports no time without a Date header, a response or a server", async () => {
    const undated = await http((_, response) => {
      response.sendDate = false;
      response.end();
    });
    const garbled = await http((_, response) => void response.writeHead(200, { date: "soon" }).end());
    expect(await fetchPeerTime(urlOf(undated))).toBeNull();
    expect(await fetchPeerTime(urlOf(garbled))).toBeNull();
    setDeadlines({ peerClock: 50, localClock: neverMs });
    expect(await fetchPeerTime(urlOf(await silent()))).toBeNull();
    expect(await fetchPeerTime("http://127.0.0.1:1")).toBeNull();
    expect(await fetchPeerTime("not a url")).toBeNull();
    expect(await fetchPeerTime("file:///etc/passwd")).toBeNull();
  });
});

describe("a local listener", () => {
  it("times out sooner than a remote one if it accepts connections but never responds", async () => {
    setDeadlines({ peerClock: neverMs, localClock: 50 });
    expect(await fetchPeerTime(urlOf(await silent()))).toBeNull();
  });
});

describe("the newest file in a directory", () => {
  it("is found down to the requested depth, without following symlinks", () => {
    const root = freshFolder();
    const put = (path: string, second: number): void => {
      mkdirSync(join(root, path, ".."), { recursive: true });
      writeFileSync(join(root, path), "");
      utimesSync(join(root, path), second, second);
    };
    put("var/log/a", 1000);
    put("var/log/pods/b", 2000);
    put("var/log/pods/x/c", 3000);
    put("elsewhere/d", 4000);
    symlinkSync("../../elsewhere", join(root, "var/log/link"));
    const until = Number.POSITIVE_INFINITY;
    expect(findNewestChangeUnder(root, "/var/log", { depth: 0, until })).toEqual({
      path: "/var/log/a",
      at: 1_000_000,
    });
    expect(findNewestChangeUnder(root, "/var/log", { depth: 1, until })).toEqual({
      path: "/var/log/pods/b",
      at: 2_000_000,
    });
    expect(findNewestChangeUnder(root, "/var/log", { depth: 9, until })).toEqual({
      path: "/var/log/pods/x/c",
      at: 3_000_000,
    });
    const before = findNewestChangeUnder(root, "/var/log", { depth: 9, until: 2_500_000 });
    expect(before).toEqual({ path: "/var/log/pods/b", at: 2_000_000 });
    expect(findNewestChangeUnder(root, "/var/none", { depth: 9, until })).toBeNull();
    expect(findNewestChangeUnder(root, "/var/log/a", { depth: 9, until })).toBeNull();
  });
});
