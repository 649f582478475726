// Regenerates docs/images/page.png: a Chromium screenshot of `perennial serve --simulate`, compressed with pngquant.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { join, resolve } from "node:path";
import { chromium } from "playwright-core";

const root = resolve(import.meta.dirname, "..");
const picture = join(root, "docs/images/page.png");

const daemon = spawn(join(root, "bin/perennial"), ["serve", "--simulate", "--listen", "127.0.0.1:0"], {
  stdio: ["ignore", "pipe", "ignore"],
});
const program = process.env["PERENNIAL_CHROMIUM"] ?? "/usr/bin/chromium";
let browser;
try {
  browser = await chromium.launch({ executablePath: program });
  const [said] = await once(daemon.stdout, "data");
  const [url] = /http:[^;\s]+/.exec(String(said)) ?? [];
  const page = await browser.newPage({
    locale: "en-US",
    reducedMotion: "reduce",
    colorScheme: "light",
    viewport: { width: 1280, height: 776 },
  });
  await page.goto(url);
  // Start a renewal, so that the screenshot shows one in progress.
  await page.getByRole("link", { name: "Review plan edge-hz" }).click();
  await page.getByRole("button", { name: "Approve and start" }).click();
  await page.getByRole("link", { name: "View progress" }).waitFor();
  await page.keyboard.press("Escape");
  await page.getByRole("link", { name: "View progress edge-hz" }).waitFor();
  await page.screenshot({ path: picture });
  execFileSync("pngquant", ["--force", "--output", picture, "64", picture]);
} finally {
  await browser?.close();
  daemon.kill();
}
