// The notification configuration, the request for each kind of receiver, and `serve --test-notify`.
import { createHmac } from "node:crypto";
import { chmodSync } from "node:fs";
import { dirname } from "node:path";
import { afterAll, describe, expect, it, vi } from "vitest";
import { parseNotifyConfig } from "../../src/daemon/notify/config.ts";
import type { Message } from "../../src/daemon/notify/message.ts";
import { type SendResult, sendMessages } from "../../src/daemon/notify/send.ts";
import { certificatePem, makeAuthority } from "../../src/lab/lab-issuer.ts";
import { runCli } from "../support/cli.ts";
import { freshFolder } from "../support/fixtures.ts";
import { valid, years } from "../support/machine-time.ts";
import { needs } from "../support/prerequisites.ts";
import { closeServers, https, servingPair } from "../support/tls-server.ts";
import {
  configure,
  type ReceiverEntry,
  startReceiver,
  urlToken,
  writeConfig,
  writeSecret,
} from "./receivers.ts";

afterAll(closeServers);

const now = 1_800_000_000_000;
const message: Message = {
  cluster: "pay-prod",
  status: "down",
  summary: { en: "10 certificates have expired", zh: "10 个证书已过期" },
  detail: { en: "", zh: "" },
  command: "ssh root@m1 perennial renew",
  path: "/clusters/pay-prod",
  alert: { name: "PerennialCluster", severity: "critical", startsAt: now, endsAt: null },
};
const text =
  "pay-prod: 10 certificates have expired\nssh root@m1 perennial renew\nhttps://perennial.example/clusters/pay-prod";

async function send(entry: ReceiverEntry, fields: Partial<Message> = {}): Promise<SendResult> {
  const { receivers, page } = await configure(entry);
  return sendMessages(receivers[0]!, [{ ...message, ...fields }], { page, now });
}

it.each([
  ["feishu", 400, { code: 9499, msg: "too many request" }, false],
  ["feishu", 400, { code: 9499, msg: "Bad Request" }, true],
  ["dingtalk", 200, { errcode: 660026, errmsg: "sending too many messages per minute" }, false],
  ["dingtalk", 200, { errcode: 310000, errmsg: "description:机器人发送签名不匹配" }, false],
  ["dingtalk", 200, { errcode: 310000, errmsg: "description:关键词不匹配" }, true],
  ["dingtalk", 200, { errcode: 310000, errmsg: "keywords not in content" }, true],
])(
  "distinguishes a rejected message from a failing webhook: %s %i %j",
  async (kind, status, body, isRejection) => {
    const hook = await startReceiver();
    hook.reply = () => ({ status, body: JSON.stringify(body) });
    expect((await send([hook, { kind }])).failure).toMatchObject({ isRejection });
  },
);

describe("requests", () => {
  it("signs for DingTalk and Feishu, and sends plain text to Slack", async () => {
    const hook = await startReceiver();
    for (const kind of ["dingtalk", "feishu", "slack"])
      await send([hook, { kind, secret_file: writeSecret("key") }]);
    expect(Object.fromEntries(hook.requests[0]!.url.searchParams)).toEqual({
      access_token: urlToken,
      timestamp: String(now),
      sign: createHmac("sha256", "key").update(`${now}\nkey`).digest("base64"),
    });
    const sign = createHmac("sha256", "1800000000\nkey").digest("base64");
    expect(hook.requests.map(({ body }) => JSON.parse(body))).toEqual([
      { msgtype: "text", text: { content: text } },
      { timestamp: "1800000000", sign, msg_type: "text", content: { text } },
      { text, mrkdwn: false, unfurl_links: false },
    ]);
  });

  it.each(["dingtalk", "wecom", "feishu", "slack"])("escapes names for %s (fault 19)", async (kind) => {
    const hook = await startReceiver();
    const cluster = 'a\nb\r\u2028<at user_id="all">x</at> <!channel> <@U1> @all @所有人 @here';
    await send([hook, { kind }], { cluster, command: `perennial renew -f '${cluster}.yaml'` });
    const sent = hook.requests[0]!.text;
    expect(sent).toMatch(/^a\\nb.*user_id/);
    expect(sent.split(/[\n\r\u2028]/)).toHaveLength(3);
    expect(sent).not.toMatch(/<|@all|@所有人|@here/);
  });

  it.each(["slack", "alertmanager"])("joins the lines of an error for %s", async (kind) => {
    const hook = await startReceiver();
    const en = "a.yaml is not a valid cluster file:\n  line 1: first\n  line 2: second";
    await send([hook, { kind }], { detail: { en, zh: en } });
    expect(hook.requests[0]?.body).toContain(
      "a.yaml is not a valid cluster file: line 1: first; line 2: second",
    );
  });

  it("keeps the exact name in an Alertmanager label, and escapes it in annotations (fault 19)", async () => {
    const hook = await startReceiver();
    await send([hook, { kind: "alertmanager" }], {
      cluster: "a\nb",
      command: "perennial renew -f 'a\nb.yaml'",
    });
    expect(hook.requests[0]?.alerts).toMatchObject([
      { labels: { cluster: "a\nb" }, annotations: { description: "perennial renew -f 'a\\nb.yaml'" } },
    ]);
  });

  it("truncates a message that exceeds the service's limit", async () => {
    const hook = await startReceiver();
    await send([hook, { kind: "wecom" }], { detail: { en: "证".repeat(1_000), zh: "" } });
    expect(hook.requests[0]?.text).toMatch(/证…$/);
    expect(Buffer.byteLength(hook.requests[0]!.text)).toBeLessThanOrEqual(2_048);
  });

  it("takes a code in the body for a refusal only from DingTalk, WeCom and Feishu (row 24)", async () => {
    const hook = await startReceiver();
    hook.reply = () => ({ status: 200, body: '{"code":200}' });
    const refusing: string[] = [];
    for (const kind of ["alertmanager", "dingtalk", "wecom", "feishu", "slack"])
      if ((await send([hook, { kind }])).failure !== null) refusing.push(kind);
    expect(refusing).toEqual(["dingtalk", "wecom", "feishu"]);
  });

  it("trusts a private CA only with ca_file (row 19)", async () => {
    const authority = await makeAuthority("company", "ECDSA-P256", years);
    const pair = await servingPair(authority, valid);
    const hook = await startReceiver((listener) => https(pair, listener), "https");
    expect((await send([hook, { kind: "alertmanager" }])).failure?.error).toMatch(/certificate/);
    const caFile = writeSecret(Buffer.from(certificatePem(authority)).toString());
    expect((await send([hook, { kind: "alertmanager", ca_file: caFile }])).failure).toBeNull();
    expect(hook.accepted).toHaveLength(1);
  });
});

describe("configuration", () => {
  it("reports every problem", () => {
    const source = `receivers:
      - { name: a, kind: pager, url: http://x }
      - { name: a, kind: slack, url_file: url, selector: "a in b", min_severity: high }`;
    const faults = [
      ["receivers[0].url", "unknown-key"],
      ["receivers[0].kind", "not-one-of"],
      ["receivers[0].url_file", "missing"],
      ["receivers[1].selector", "not-a-selector"],
      ["receivers[1].min_severity", "not-one-of"],
      ["receivers[1].name", "duplicate"],
    ].map(([at, fault]) => expect.objectContaining({ at, fault }));
    expect(() => parseNotifyConfig(source, "notify.yaml")).toThrow(
      expect.objectContaining({
        code: "settings-invalid",
        params: { path: "notify.yaml", of: "notify", faults },
      }),
    );
  });

  it("gives distinct names to receivers without one, independent of the file's location", () => {
    const source =
      "receivers: [{kind: wecom, url_file: u}, {kind: wecom, url_file: u, lang: en}, {kind: feishu, url_file: u}]";
    const names = parseNotifyConfig(source, "/etc/notify.yaml").receivers.map(({ name }) => name);
    expect(names).toEqual(["wecom:u", "wecom:u#2", "feishu:u"]);
  });

  it.each(["url", "secret"])("refuses a %s that others can read, at the start and later", async (name) => {
    const [hook, secretFile] = [await startReceiver(), writeSecret("key")];
    const entry = [hook, { kind: "dingtalk", secret_file: secretFile }] as const;
    const { receivers } = await configure(entry);
    const path = name === "url" ? hook.urlFile : secretFile;
    chmodSync(path, 0o644);
    const { failure } = await sendMessages(receivers[0]!, [message], { page: "", now });
    expect(failure).toMatchObject({
      error: expect.stringContaining(`${path} contains a password`),
      isRejection: false,
    });
    await expect(configure(entry)).rejects.toMatchObject({ code: "secret-open" });
  });

  it(
    "accepts a systemd credential, which has mode 0440 and belongs to root",
    needs("root"),
    async ({ onTestFinished }) => {
      const entry = [await startReceiver(), { kind: "wecom" }] as const;
      chmodSync(entry[0].urlFile, 0o440);
      const group = vi.spyOn(process as { getgid: () => number }, "getgid").mockReturnValue(999);
      onTestFinished(() => {
        group.mockRestore();
        vi.unstubAllEnvs();
      });
      await expect(configure(entry)).rejects.toMatchObject({ code: "secret-open" });
      vi.stubEnv("CREDENTIALS_DIRECTORY", dirname(entry[0].urlFile));
      expect((await configure(entry)).receivers).toHaveLength(1);
    },
  );
});

describe("serve", () => {
  it("does not start with an invalid file", async () => {
    const path = writeConfig([await startReceiver(), { kind: "pager" }]);
    const result = await runCli(["serve", freshFolder(), "--state-dir", freshFolder(), "--notify", path]);
    expect(result).toMatchObject({ code: 1, err: expect.stringContaining("receivers[0].kind") });
  });

  it("reports the result of --test-notify for each receiver, and fails if one fails", async () => {
    const [chat, hook] = [await startReceiver(), await startReceiver()];
    const path = writeConfig(
      [chat, { name: "chat", kind: "slack", selector: "a=b" }],
      [hook, { name: "hook", kind: "alertmanager" }],
    );
    const args = [
      "serve",
      "--notify",
      path,
      "--test-notify",
      "--external-url",
      "https://ops.example/perennial",
    ];
    expect(await runCli(args)).toMatchObject({
      code: 0,
      out: "chat: test message accepted\nhook: test message accepted\n",
    });
    expect(chat.accepted[0]?.text).toMatch(/test message.*\nhttps:\/\/ops\.example\/perennial\/$/);
    expect(hook.accepted.flatMap(({ alerts }) => alerts)).toMatchObject([
      { status: "firing" },
      { status: "resolved" },
    ]);
    chat.reply = () => ({ status: 404, body: "no_service" });
    const { code, out } = await runCli(args);
    expect(code).toBe(1);
    expect(out).toMatch(/^chat: failed .*HTTP 404 no_service\nhook: test message accepted\n$/);
    expect(out).not.toContain(urlToken);
  });
});
