// Selects the options that `--help` shows. `--help-all` shows the others too.
import type { Command, Option } from "commander";
import { commandPath } from "../commands/command-parts.ts";

/** A command that is not listed shows all its options. */
const commonOptions: Readonly<Record<string, readonly string[]>> = {
  perennial: ["file", "lang"],
  check: ["file", "kubeconfig", "namespace", "root", "facts", "within", "output"],
  verify: ["file", "kubeconfig", "read-only", "within", "output"],
  copies: ["file", "kubeconfig", "root", "output"],
  diagnose: ["file", "root", "facts", "output"],
  collect: ["file", "bundle", "script", "log-lines"],
  plan: ["file", "all", "within", "ca", "out", "script", "verbose"],
  renew: ["file", "ask-pass", "all", "within", "ca", "restart-workloads", "dry-run", "yes"],
  apply: ["file", "approved", "window", "ticket", "dry-run", "yes"],
  repair: ["kubeconfig", "context", "file", "suspend-webhooks", "validity", "dry-run", "yes"],
  "csr generate": ["out", "file", "all", "within", "add-san", "keep-key"],
  "csr install": ["file", "keep-key", "dry-run", "yes"],
  "csr approve": ["kubeconfig", "context", "file", "dry-run"],
  "csr migrate-kubelets": ["file", "skip-unreachable", "dry-run", "yes"],
  "change-address": ["endpoint", "file", "dry-run", "yes"],
  rotate: [
    "file",
    "restart-workloads",
    "finish",
    "revoke-now",
    "lost-key",
    "kubeconfig-out",
    "dry-run",
    "yes",
  ],
  "rotate status": ["file", "kubeconfig-out", "output"],
  "rotate finish": ["file", "restart-workloads", "restart", "ignore", "dry-run", "yes"],
  "kubeconfig refresh": ["file", "kubeconfig", "context", "dry-run", "yes"],
  "kubeconfig issue": ["out", "group", "validity", "server", "file", "kubeconfig", "yes"],
  resume: ["file", "kubeconfig", "break-lock", "window", "verbose"],
  rollback: ["file", "kubeconfig", "break-lock", "trust-old-keys", "yes"],
  "runs list": ["file", "kubeconfig", "output"],
  "runs show": ["file", "kubeconfig", "output"],
  "runs follow": ["file", "kubeconfig"],
  "runs report": ["file", "kubeconfig", "output", "out"],
  "runs close": ["file", "kubeconfig", "break-lock", "yes"],
  "runs prune": ["file", "keep", "older-than", "yes"],
  job: ["profile", "set", "kubeconfig", "image", "schedule", "run", "wait"],
  serve: ["listen", "web-config", "notify", "state-dir", "scan-interval", "print-rules", "simulate"],
  init: ["node", "worker", "ssh-user", "ssh-key", "ssh-port", "ssh-jump", "ask-pass", "out"],
  "lab up": ["dir", "hosts", "workers", "like", "files-only"],
};

/** Returns the common ones of a command's `options`, most useful first. */
export function selectCommonOptions(command: Command, options: readonly Option[]): readonly Option[] {
  const names = commonOptions[commandPath(command)];
  return names?.flatMap((name) => options.filter((option) => option.name() === name)) ?? options;
}
