// A database for several daemons in one test process, whose work a manual clock can wait for.
import { openPostgresql } from "../../src/daemon/store/postgresql.ts";
import type { OpenSql, Sql } from "../../src/daemon/store/sql.ts";
import { openSqlite } from "../../src/daemon/store/sqlite.ts";
import { nextTurn } from "./manual-clock.ts";

export interface SharedDatabase {
  /** Closing a connection rolls its transaction back. */
  readonly open: OpenSql;
  readonly query: Sql["all"];
  /** Waits until no statement is running. */
  readonly settle: () => Promise<void>;
  readonly close: () => Promise<void>;
}

/** The connections take turns on one real connection, so that the database can be in memory. */
export async function shareSqlite(path: string): Promise<SharedDatabase> {
  const { all, close } = await openSqlite(path)();
  let turn = Promise.resolve();
  const open: OpenSql = async () => {
    let release: (() => void) | null = null;
    const run: Sql["all"] = async (text, values) => {
      if (text === "BEGIN") {
        const previous = turn;
        turn = new Promise((resolve) => (release = resolve));
        await previous;
      }
      if (release === null) return [];
      const rows = await (text === "ROLLBACK" ? all(text).catch(() => []) : all(text, values));
      if (text === "COMMIT" || text === "ROLLBACK") {
        release();
        release = null;
      }
      return rows;
    };
    return {
      dialect: "sqlite",
      all: run,
      close: async () => {
        await run("ROLLBACK");
      },
    };
  };
  return { open, query: all, settle: nextTurn, close };
}

export async function sharePostgresql(url: string): Promise<SharedDatabase> {
  const pending = new Set<Promise<unknown>>();
  const track = <T>(work: Promise<T>): Promise<T> => {
    pending.add(work);
    return work.finally(() => pending.delete(work));
  };
  const open: OpenSql = async () => {
    const { dialect, all, close } = await track(openPostgresql(url)());
    return { dialect, all: (text, values) => track(all(text, values)), close };
  };
  const { all, close } = await open();
  const settle = async (): Promise<void> => {
    for (await nextTurn(); pending.size > 0; await nextTurn()) await Promise.allSettled(pending);
  };
  return { open, query: all, settle, close };
}
