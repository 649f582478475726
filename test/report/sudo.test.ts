// Suggested commands under sudo. test/cli/sudo.integration.test.ts pastes them into a real shell.
import { afterEach, beforeEach, expect, it } from "vitest";
import { asRoot, asSshUser, setSudoCall } from "../../src/report/sudo.ts";
import { sampleLines } from "../support/advice-samples.ts";

beforeEach(() => setSudoCall({ findOutsidePath: (word) => (word === "kubectl" ? "/usr/local/bin" : null) }));
afterEach(() => setSudoCall(null));

it.each([
  ["systemctl restart kubelet", "sudo systemctl restart kubelet"],
  ["mv 'a && b' c && rm d", "sudo mv 'a && b' c && sudo rm d"],
  [
    "kubectl get cm | sudo perennial inspect -",
    "sudo /usr/local/bin/kubectl get cm | sudo perennial inspect -",
  ],
  ["ssh m2 'cat a' | install /dev/stdin b", "ssh m2 'cat a' | sudo install /dev/stdin b"],
  ["dmesg | tail", "sudo dmesg | tail"],
  ["sudo perennial collect > facts.txt", "sudo perennial collect > facts.txt"],
  ["cp a b && cat c > a", "sudo cp a b && sudo sh -c 'cat c > a'"],
  ["ETCDCTL_API=3 etcdctl alarm list", "sudo sh -c 'ETCDCTL_API=3 etcdctl alarm list'"],
  ["{ [ -e f ] || sudo perennial init; }", "sudo sh -c '{ [ -e f ] || perennial init; }'"],
  [
    "umask 077 && kubectl get cm > f",
    "sudo sh -c 'PATH=$PATH:/usr/local/bin; umask 077 && kubectl get cm > f'",
  ],
])("adapts %s", (command, expected) => {
  expect(asRoot(command)).toBe(expected);
  expect(asRoot(expected)).toBe(expected);
});

it("runs ssh as the account whose keys Perennial uses", () => {
  const both = () => [asSshUser("ssh m2", "ops"), asSshUser("ssh m2", undefined)];
  expect(both()).toEqual(["ssh m2", "sudo ssh m2"]);
  setSudoCall(null);
  expect(both()).toEqual(["sudo -u ops ssh m2", "ssh m2"]);
});

it("leaves no sample of advice without sudo, or with two", () => {
  const wrong = /sudo sudo|(?:^|: )(?:perennial|systemctl|journalctl|kubectl|chmod|mv|cp|scp) /;
  // The sample of this note supplies its own command.
  expect(
    sampleLines().filter(([adviser, line]) => adviser !== "note logs-there" && wrong.test(line)),
  ).toEqual([]);
});
