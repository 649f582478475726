// Starts a real browser for the dashboard tests: Debian's chromium, or the program in PERENNIAL_CHROMIUM.
import { type Browser, chromium } from "playwright-core";
import { programPath } from "./prerequisites.ts";
import { requireIntegrationTier } from "./tier.ts";

export function startBrowser(): Promise<Browser> {
  requireIntegrationTier("starts a browser");
  return chromium.launch({ executablePath: programPath("chromium") });
}
