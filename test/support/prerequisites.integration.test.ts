// `needs` looks for optional programs, which only the integration tier may use.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it, vi } from "vitest";
import { freshFolder } from "./fixtures.ts";
import { needs, programPath } from "./prerequisites.ts";

describe("needs", () => {
  afterEach(() => vi.unstubAllEnvs());

  it("skips a test and names the missing program, also behind a capability", () => {
    const directory = freshFolder();
    vi.stubEnv("KUBEBUILDER_ASSETS", directory);
    vi.stubEnv("PATH", directory);
    expect(needs("kubernetes", "cfssl")).toEqual({
      skip: true,
      meta: { missing: ["kubernetes", "cfssl"] },
    });
    expect(needs("api-server").meta?.missing).toContain("kubernetes");
    expect(() => programPath("kubernetes")).toThrow('declare it with needs("kubernetes")');
  });

  it("runs a test whose program is there", () => {
    const directory = freshFolder();
    writeFileSync(join(directory, "cfssl"), "", { mode: 0o755 });
    vi.stubEnv("PATH", directory);
    expect(needs("cfssl")).toEqual({});
    expect(programPath("cfssl")).toBe(join(directory, "cfssl"));
  });
});
