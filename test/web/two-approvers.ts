// The steps with which two administrators renew a cluster early and roll it back in the dashboard.
import { resolve } from "node:path";
import type { Page } from "playwright-core";
import { expect, onTestFinished } from "vitest";
import { passwordHash, writeWebConfig } from "../daemon/http/server.ts";
import { startBrowser } from "../support/browser.ts";
import { startServe } from "../support/serve.ts";

const users = `
basic_auth_users: { planner: "${passwordHash}", approver: "${passwordHash}" }
perennial_roles: { planner: admin, approver: admin }
`;

/** Starts a daemon for `directory`, which has prod.yaml, and logs both users in. */
export async function openDashboard(
  directory: string,
  files = resolve(import.meta.dirname, "../../dist/web"),
): Promise<{ planner: Page; approver: Page; webConfig: string }> {
  const webConfig = writeWebConfig(users);
  const { address } = await startServe(directory, {
    args: ["--web-config", webConfig],
    page: files,
  });
  const browser = await startBrowser();
  onTestFinished(() => browser.close());
  const logIn = async (user: string): Promise<Page> => {
    const page = await browser.newPage({
      baseURL: `http://${address}`,
      locale: "en-US",
      reducedMotion: "reduce",
    });
    page.setDefaultTimeout(120_000);
    await page.goto("/");
    await page.getByLabel("User").fill(user);
    await page.getByLabel("Password").fill("right");
    await page.getByRole("button", { name: "Log in" }).click();
    await page.locator("#main").waitFor();
    return page;
  };
  return { planner: await logIn("planner"), approver: await logIn("approver"), webConfig };
}

export const button = (page: Page, name: string) => page.getByRole("button", { name });

export async function expectResult(page: Page, result: string): Promise<void> {
  await page
    .locator(".facts")
    .getByText(/^took /)
    .waitFor({ timeout: 900_000 });
  expect(await page.locator("h1").innerText(), await page.locator("#main").innerText()).toContain(result);
}

/** Renews the cluster `prod`. Afterwards, `second` shows the run. */
export async function renewEarly(first: Page, second: Page): Promise<void> {
  await first.goto("/clusters/prod");
  await button(first, "Renew early").click();
  await button(first, "Approve").click();
  await first.getByText("Waiting for another user").waitFor();
  expect(await button(first, "Approve").count()).toBe(0);
  for (const path of ["/plans", "/"]) {
    await second.goto(path);
    await second.getByText("1 of 2 approvals").waitFor();
  }
  await second.getByRole("link", { name: /^Renew \d+ certificates early/ }).click();
  await button(second, "Approve and start").click();
  await second.getByRole("link", { name: /View (?:progress|run)/ }).click();
  await expectResult(second, "completed and verified");
}

export async function requestRollback(page: Page, runUrl: string): Promise<void> {
  await page.goto(runUrl);
  await button(page, "Roll back…").click();
  await button(page, "Request rollback").click();
  await page.getByText("Waiting for another user").waitFor();
  expect(await button(page, "Confirm rollback").count()).toBe(0);
}

/** Gives the last approval in the open rollback form, and waits for the result. */
export async function confirmRollback(page: Page): Promise<void> {
  const url = page.url();
  await button(page, "Confirm rollback").click();
  await page.waitForURL("**/runs");
  await page.goto(url);
  await page.getByRole("link", { name: "View the follow-up run" }).click();
  await page.getByText(/^Rollback of run /).waitFor();
  await expectResult(page, "all changes were rolled back");
}
