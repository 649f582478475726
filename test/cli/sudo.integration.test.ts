// The README's commands with sudo in front, typed by an unprivileged user, against real sshd, sudo and sudo-rs.
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { parse } from "yaml";
import { copyWithSudo } from "../../src/report/commands/copy-from-node.ts";
import { repairCommand } from "../../src/report/commands/repair.ts";
import { asRoot, setSudoCall } from "../../src/report/sudo.ts";
import { needs } from "../support/prerequisites.ts";
import { opsPassword, startSudoSite, type SudoSite } from "../support/sudo-site.ts";

// The fixture has no etcd database, from which init would read the nodes.
const init = "sudo bin/perennial init --node m2=192.0.2.12 --node m3=192.0.2.13";
const check = "sudo bin/perennial check -f cluster.yaml";
const loggedIn = "SSH login and root access work on 2 of 2 remote nodes.";
const keyQuestion = "Trust these keys";
const passwordPrompt = "sudo password for the remote nodes";
const listKeys = "for n in 2 3; do echo 192.0.2.1$n $(cat /etc/ssh/m$n-ed25519.pub); done";

let site: SudoSite;

function useSite(sudo: "sudo" | "sudo-rs"): void {
  beforeAll(async () => {
    site = await startSudoSite(sudo);
  });
  afterAll(() => site.stop());
  beforeEach(async () => {
    await site.asRoot(
      "rm -rf cluster.yaml /root/.ssh ../.ssh/*; cp -p ../key ../.ssh/id_ed25519; : >/var/log/sshd",
    );
  });
}

const count = (text: string, part: string): number => text.split(part).length - 1;
const lastCommand = (text: string): string => text.trimEnd().split(": ").at(-1) ?? "";
const trustHosts = () => site.type(`${listKeys} >~/.ssh/known_hosts`);
const readKnownHosts = () => site.asRoot("cat ../.ssh/known_hosts /root/.ssh/known_hosts | sort");
const readSettings = async () => (parse(await site.asRoot("cat cluster.yaml")) as { ssh?: unknown }).ssh;

function writeCluster(ssh = "{user: ops, sudo: true, asInvokingUser: true}") {
  const nodes = "[{name: m1, local: true}, {name: m2, address: 192.0.2.12}, {name: m3, address: 192.0.2.13}]";
  return site.asRoot(
    `echo '{apiVersion: perennial/v1, kind: Cluster, name: c, ssh: ${ssh}, nodes: ${nodes}}' >cluster.yaml`,
  );
}

for (const sudo of ["sudo", "sudo-rs"] as const) {
  describe(`an operator with ${sudo} and a password`, needs("sudo-site", sudo), () => {
    useSite(sudo);

    it("renews all nodes by pasting the advised commands", async () => {
      await site.type(`echo 'Match exec "echo $(id -u) $(id -G) $HOME >>/tmp/ids"' >~/.ssh/config`);
      expect((await site.type("sudo bin/perennial")).out).toMatch(/^Next: sudo \S*bin\/perennial init/m);

      const first = await site.type(init);
      expect(first.out).toContain(loggedIn);
      expect([first.code, count(first.out, keyQuestion), count(first.out, passwordPrompt)]).toEqual([
        0, 1, 1,
      ]);
      const stored = await site.asRoot("sort ../.ssh/known_hosts | ssh-keygen -lf -");
      expect(first.out.match(/SHA256:\S+/g)).toEqual(stored.match(/SHA256:\S+/g));
      expect(await readSettings()).toEqual({ user: "ops", sudo: true, asInvokingUser: true });

      const renewal = await site.type(`${lastCommand(first.out)} --no-probe --keep-key`);
      expect(
        [renewal.code, count(renewal.out, keyQuestion), count(renewal.out, passwordPrompt)],
        renewal.out,
      ).toEqual([0, 0, 1]);
      await site.asRoot(
        "for f in /home/.site/nodes/m?/etc/kubernetes/pki/apiserver.crt; do openssl x509 -checkend 0 -in $f; done",
      );
      expect(first.out + renewal.out).not.toContain(opsPassword);
      expect(await readKnownHosts()).toBe(await site.asRoot(listKeys));
      expect(await site.asRoot("stat -c %U cluster.yaml ../.ssh/known_hosts")).toBe("ops\nops\n");
      expect(await site.asRoot("sort -u /tmp/ids; ls /tmp")).toBe("1500 1500 1600 /home/ops\nids\n");
    });

    it("logs in with the agent, whose variable sudo removes", async () => {
      await trustHosts();
      const { out } = await site.type(
        `rm ~/.ssh/id_ed25519; eval $(ssh-agent); ssh-add ~/key; ${init}; ssh-agent -k`,
      );
      expect(out).toContain(loggedIn);
    });

    it("is asked once for a wrong password, and told once", async () => {
      await Promise.all([trustHosts(), writeCluster()]);
      const { code, out } = await site.type("sudo bin/perennial renew --all --no-probe -f cluster.yaml", {
        password: "wrong",
      });
      expect([code, count(out, passwordPrompt), count(out, "sudo failed")], out).toEqual([4, 1, 1]);
      expect(out).toMatch(/sudo failed on m2, m3: .*password.*try again/);
    });
  });
}

describe("the login under sudo", needs("sudo-site"), () => {
  useSite("sudo");

  it("stores no host key for --yes, or without a terminal, and advises a command that does", async () => {
    await writeCluster();
    const declined = await site.type("sudo bin/perennial renew --yes --no-probe -f cluster.yaml", {
      trust: "no",
    });
    expect([declined.code, count(declined.out, keyQuestion)], declined.out).toEqual([4, 1]);
    const { out } = await site.type(`echo yes | ${check}`);
    expect([count(out, keyQuestion), count(out, "host keys of 2 nodes are unknown")], out).toEqual([0, 1]);
    expect(await readKnownHosts()).toBe("");

    expect((await site.type(/trust the key: (ssh .*)/.exec(out)![1]!)).code).toBe(0);
    expect(await readKnownHosts()).toMatch(/192.0.2.12 [^]*192.0.2.13 /);
  });

  it("offers no changed key, and no key that the configuration forbids adding", async () => {
    await writeCluster();
    await site.type(String.raw`echo 192.0.2.12 $(cat ~/key.pub) >~/.ssh/known_hosts
      printf 'Host 192.0.2.13\nStrictHostKeyChecking yes\n' >~/.ssh/config`);
    const before = await readKnownHosts();
    const { out } = await site.type(check);
    expect(out).toContain("does not match the known key");
    expect([count(out, keyQuestion), await readKnownHosts()]).toEqual([0, before]);
  });

  it("uses the flags for the user, the key, the port and an unknown jump host", async () => {
    await site.type(
      String.raw`rm ~/.ssh/id_ed25519; printf 'Host 192.0.2.11\nIdentityFile ~/key\n' >~/.ssh/config`,
    );
    const { out } = await site.type(
      `${init} --ssh-user root --ssh-key '~/key' --ssh-port 2222 --ssh-jump 192.0.2.11`,
    );
    expect(out).toContain(loggedIn);
    expect(out).toContain("m2, m3  192.0.2.11  ssh-ed25519");
    expect(await readSettings()).toEqual({
      user: "root",
      identityFile: "~/key",
      port: 2222,
      jump: "192.0.2.11",
      asInvokingUser: true,
    });
    expect((await site.type(check)).out).toContain("on 3 nodes");
    expect(count(await site.asRoot("cat /var/log/sshd"), "Accepted publickey for root")).toBe(4);
  });

  describe("if SSH does not listen at the nodes' addresses", () => {
    const elsewhere = "sudo bin/perennial init --node m2=127.0.0.12 --node m3=127.0.0.13";

    it("uses the node names", async () => {
      await trustHosts();
      await site.type(String.raw`printf 'Host m%s\nHostName 192.0.2.1%s\n' 2 2 3 3 >~/.ssh/config`);

      expect((await site.type(elsewhere)).out).toContain(loggedIn);

      expect(parse(await site.asRoot("cat cluster.yaml"))).toMatchObject({
        nodes: [
          { local: true },
          { address: "127.0.0.12", ssh: { host: "m2" } },
          { address: "127.0.0.13", ssh: { host: "m3" } },
        ],
      });
      expect((await site.type(check)).out).toContain("on 3 nodes");
    });

    it("uses the node names behind an unknown jump host", async () => {
      await site.type(String.raw`printf 'Host m%s\nHostName 192.0.2.1%s\n' 2 2 3 3 >~/.ssh/config`);

      const { out } = await site.type(`${elsewhere} --ssh-jump 192.0.2.11`);

      expect([out.includes(loggedIn), count(out, keyQuestion)], out).toEqual([true, 2]);
      expect(await site.asRoot("cat cluster.yaml")).toContain("{host: m2}");
    });

    it("reports the addresses, and names the key to set, if the names do not work either", async () => {
      const { out } = await site.type(elsewhere);

      expect(out).toContain("Connection refused");
      expect(out).toContain("add ssh: {host: ADDRESS} to each remote node in cluster.yaml");
      expect(out).toContain("instead of the next step: sudo bin/perennial renew -f cluster.yaml");
      expect(await site.asRoot("cat cluster.yaml")).not.toContain("{host: m2}");
    });
  });

  it("says once that the key is refused, and what to pass", async () => {
    await trustHosts();
    const { out } = await site.type(`rm ~/.ssh/id_ed25519; ${init}`);
    expect(out.match(/SSH authentication to .* failed/g), out).toEqual([
      "SSH authentication to m2, m3 failed",
    ]);
    const retry = lastCommand(out).replace("USER", "ops").replace("FILE", "../key");
    expect((await site.type(retry)).out).toContain(loggedIn);
  });

  it("advises a way to repeat init if the nodes accept only a password", async () => {
    const { out } = await site.type(`rm ~/.ssh/id_ed25519; ${init} --ssh-port 2222`);
    const [retry = ""] = /(?<=--ssh-jump to: ).*/.exec(out) ?? [];
    expect((await site.type(`${retry} --ssh-key ../key`)).out, out).toContain(loggedIn);
  });

  it("advises a way to read another node's logs that works with a sudo password", async () => {
    await trustHosts();
    await writeCluster();
    const { out } = await site.type("sudo bin/perennial diagnose -f cluster.yaml");
    const [command = ""] = /(?<=logs over SSH: ).*/.exec(out) ?? [];
    const pasted = await site.type(command);
    expect(pasted.out, out).toMatch(/^Node m2: /m);
    expect(count(pasted.out, passwordPrompt)).toBe(1);
    expect(await site.asRoot("tar -xzOf perennial-logs.tar.gz perennial/check.txt")).toMatch(
      /^apiserver .* m3$/m,
    );
  });

  it("works with an SSH password although /tmp is noexec", async () => {
    const { out } = await site.type(`rm ~/.ssh/id_ed25519; ${init} --ssh-port 2222 -k`);
    expect(out).toContain(loggedIn);
    expect(lastCommand(out)).toBe("sudo bin/perennial renew -f cluster.yaml -k");
  });

  it("keeps using root's keys for an existing file, in a root shell, and if only they work", async () => {
    await site.asRoot(
      `mkdir /root/.ssh; cp ../key /root/.ssh/id_ed25519; ${listKeys} >/root/.ssh/known_hosts`,
    );
    await writeCluster("{}");
    expect((await site.type(check)).out).toContain("Next: sudo bin/perennial renew -f cluster.yaml");
    for (const [command, program] of [
      [init, "sudo bin/perennial"],
      [`echo 'cd ~ops/perennial; ${init.replace("sudo ", "")}' | sudo -i`, "bin/perennial"],
    ]) {
      const { out } = await site.type(`rm -f cluster.yaml; ${command}`);
      expect(out).toContain(loggedIn);
      expect([lastCommand(out), await readSettings()]).toEqual([
        `${program} renew -f cluster.yaml`,
        undefined,
      ]);
    }
    const logins = (await site.asRoot("cat /var/log/sshd")).match(/(?<=Accepted publickey for )\w+/g);
    expect(logins).toEqual(Array(6).fill("root"));
  });

  it("gives new files to the operator, except in root's directories", async () => {
    const { out } = await site.type(`sudo bin/perennial plan apiserver --no-probe --out plan.json
      sudo mv /etc/kubernetes/pki/ca.key /root/
      sudo bin/perennial csr generate apiserver --keep-key --out a/b
      sudo mv /root/ca.key /etc/kubernetes/pki/
      sudo bin/perennial init --no-probe --out /etc/c.yaml`);
    const owners = await site.asRoot("stat -c '%U %a' plan.json a a/b a/b/*.csr /etc/c.yaml || true");
    expect(owners, out).toBe("ops 600\nops 700\nops 700\nops 600\nroot 644\n");
  });

  it("advises file repairs that work in the operator's shell", async () => {
    const file = "/etc/kubernetes/pki/front-proxy-client.key";
    await site.asRoot(`chmod 666 ${file}`);
    const { out } = await site.type("sudo bin/perennial check");
    expect(out).toContain("sudo chmod");
    await site.type(/sudo chmod .*/.exec(out)![0]);
    expect(await site.asRoot(`stat -c %a ${file}`)).toBe("600\n");
  });

  it("runs redirections, patterns, programs outside secure_path and copies from a node as root", async () => {
    setSudoCall({ findOutsidePath: (word) => (word === "crictl" ? "/usr/local/bin" : null) });
    onTestFinished(() => setSudoCall(null));
    const key = "/etc/kubernetes/pki/ca.key";
    await site.asRoot(`mkdir -m 700 /root/private; cp /usr/bin/id /usr/local/bin/crictl`);
    await trustHosts();
    const onM2 = (path: string) => ({
      node: "m2",
      path,
      access: { ssh: ["192.0.2.12"], localUser: "ops", sudo: true },
    });
    await site.asRoot("touch /root/private/f");
    await site.type(repairCommand({ code: "move-aside", file: onM2("/root/private/f") }, "/"));
    expect(await site.asRoot("ls /root/private")).toBe("f.damaged\n");
    const commands = [
      "crictl -u > /root/private/id && cat /root/private/* | grep -x 0",
      'test "$(crictl -u)" = 0',
      "crictl -u | grep -x 0",
      copyWithSudo([key], "/root/private").replaceAll("OTHER", "192.0.2.12"),
      repairCommand(
        {
          code: "copy",
          from: onM2(key),
          file: { node: "m1", path: "/root/private/copy" },
          exists: false,
          isPrivate: true,
        },
        "/",
      ),
      repairCommand(
        {
          code: "extract-ca",
          from: onM2("/etc/kubernetes/admin.conf"),
          file: onM2("/root/private/id"),
          exists: true,
        },
        "/",
      ),
      "cmp /etc/kubernetes/pki/ca.crt /root/private/id",
      `cmp ${key} /root/private/copy`,
      `cmp ${key} /root/private${key}`,
    ];
    const { code, out } = await site.type(commands.map(asRoot).join(" && "));
    expect(code, out).toBe(0);
    expect(out).not.toContain("PRIVATE KEY");
    const missing = copyWithSudo([key, "/missing"], "/root/private").replaceAll("OTHER", "192.0.2.12");
    expect((await site.type(asRoot(missing))).code).toBe(1);
    expect(await site.asRoot("ls -A ~ops")).not.toContain(".perennial");
  });
});
