// The contract of the store on SQLite.
import { join } from "node:path";
import { describe } from "vitest";
import { openSqlite } from "../../src/daemon/store/sqlite.ts";
import { freshFolder } from "../support/fixtures.ts";
import { describeContract } from "./store-contract.ts";

describe("SQLite", () => {
  describeContract(async () => openSqlite(join(freshFolder(), "perennial.db")));
});
