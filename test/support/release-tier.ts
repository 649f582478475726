// Tests that do more in `npm run test:release`. The release project in vitest.config.ts must include their files.
import { inject } from "vitest";

declare module "vitest" {
  interface ProvidedContext {
    /** Set by the release project in vitest.config.ts. */
    isExhaustive?: true;
  }
}

export const isExhaustive = inject("isExhaustive") === true;
