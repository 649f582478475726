// Streams the log files that the operator specifies. Supports pipes and files of any size, with one chunk in memory at a time.
import { createReadStream } from "node:fs";
import { AppError } from "../../../core/model/errors.ts";
import { type Reason, foreignText, makeReason } from "../../../core/model/reason.ts";
import { errnoOf } from "../../system/errno.ts";

/** Reads a log file in chunks. Throws `input-unreadable` with the system's reason, or the signal's reason if aborted. */
export async function* readLogFile(path: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  const stream = createReadStream(path, { highWaterMark: 256 * 1024 });
  const stop = (): void => void stream.destroy();
  signal.addEventListener("abort", stop, { once: true });
  try {
    for await (const chunk of stream) yield chunk as Buffer;
  } catch (error) {
    signal.throwIfAborted();
    const code = errnoOf(error);
    if (code === null) throw error;
    const isLogLine = (code === "ENOENT" || code === "ENAMETOOLONG") && /: |\s\S+\s/.test(path);
    throw new AppError(
      "input-unreadable",
      { path, reason: reasons[code] ?? foreignText(code), ...(isLogLine && { isLogLine }) },
      { cause: error },
    );
  } finally {
    signal.removeEventListener("abort", stop);
    stream.destroy();
  }
}

const reasons: Readonly<Record<string, Reason>> = {
  ENOENT: makeReason("no-such-file"),
  EISDIR: makeReason("not-regular-file", { type: makeReason("directory") }),
};
