// Parses a mount table in the format of proc_pid_mountinfo(5).

export interface Mount {
  readonly device: string;
  /** The mounted file or directory, as a path within its file system. */
  readonly root: string;
  readonly point: string;
}

export function parseMountinfo(text: string): readonly Mount[] {
  return text.split("\n").flatMap((line) => {
    const [device, root, point] = line.split(" ").slice(2, 5).map(decodeOctalEscapes);
    if (device === undefined || root === undefined || point === undefined) return [];
    // The kernel adds this suffix once a bound file has been replaced.
    return { device, root: root.replace(/\/\/deleted$/, ""), point };
  });
}

/** Returns the path from which `point` was bound, or null if no other mount shows that file. */
export function findBindSource(mounts: readonly Mount[], point: string): string | null {
  const bound = mounts.findLast((mount) => mount.point === point);
  if (bound === undefined) return null;
  const [source] = mounts
    .filter(({ device, root }) => device === bound.device && `${bound.root}/`.startsWith(toPrefix(root)))
    .filter((mount) => mount.point !== point)
    .toSorted((a, b) => a.root.length - b.root.length || a.point.length - b.point.length);
  if (source === undefined) return null;
  const below = bound.root.slice(toPrefix(source.root).length);
  return below === "" ? source.point : toPrefix(source.point) + below;
}

function toPrefix(directory: string): string {
  return directory.replace(/\/?$/, "/");
}

function decodeOctalEscapes(field: string): string {
  return field.replaceAll(/\\([0-7]{3})/g, (_, digits: string) =>
    String.fromCharCode(Number.parseInt(digits, 8)),
  );
}
