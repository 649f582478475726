// Finds paths in the command line and the configuration files of a program whose syntax is unknown.

const configurationOption =
  /^(?:-[cCf]|--?(?:[\w.-]+[.-])?(?:conf|cfg|config)(?:[.-]?(?:file|path|dir|directory))?)$/;
const configurationEnding = /\.(?:conf|cfg|ya?ml|toml|ini|json)$/;
const credentialEnding = /\.(?:pem|crt|cer|cert|key)$/;
const credentialWord = /cert|crt|key|ssl|tls|kube_?config/i;
/** Devices, kernel interfaces and logs hold neither settings nor credentials. */
const excluded = /^\/(?:dev|proc|sys|var\/log)\/|\.log$/;

const maxBases = 8;

/**
 * Returns the arguments that appear to be configuration files, judging by the option that they follow or by their file extension.
 */
export function configurationPaths(words: readonly string[]): readonly string[] {
  const paths = words.flatMap((word, index) => {
    const [, option = words[index - 1] ?? "", value = word] = /^(-[^=]+)=(.*)$/.exec(word) ?? [];
    if (/^-|[\s$%]/.test(value) || excluded.test(value) || /^-.*kubeconfig$/.test(option)) return [];
    const isNamed = configurationOption.test(option) && value.includes("/");
    return isNamed || configurationEnding.test(value) ? [value] : [];
  });
  return [...new Set(paths)];
}

/**
 * Returns the arguments that follow a configuration option, and end in a configuration file extension or in `.d`. A file that is
 * only opened, as in `vi FILE`, does not match.
 */
export function configurationOptions(words: readonly string[]): readonly string[] {
  return optionValues(words, configurationOption).filter(
    (value) => configurationEnding.test(value) || /\.d\/?$/.test(value),
  );
}

/** Returns the values of options that may name a certificate, a key or a kubeconfig, such as `-cert X` or `LISTEN,cert=X`. */
export function credentialOptions(words: readonly string[]): readonly string[] {
  const parts = words.flatMap((word) => word.split(","));
  return optionValues(parts, credentialWord).filter((value) => /[/.]|config/.test(value));
}

function optionValues(words: readonly string[], option: RegExp): readonly string[] {
  return words.flatMap((word, index) => {
    const before = /^-[^=]+$/.exec(words[index - 1] ?? "")?.[0] ?? "";
    const [, name = before, value = word] = /^([\w.-]+)=(.*)$/.exec(word) ?? [];
    return option.test(name) && /^[\w./][\w.@+/-]*$/.test(value) && !excluded.test(value) ? [value] : [];
  });
}

const includeLine =
  /(?:^|[\s;{])[.!@$]?(?:include(?:[_-]?(?:optional|dir|config|if_exists))?|crt-list)[\s=:]+["']?([\w.@+/*?-]+)/gi;

/** Returns the paths and patterns that a configuration file includes, as they are written. */
export function includedPaths(text: string): readonly string[] {
  return [...withoutComments(text).matchAll(includeLine)].map(([, path = ""]) => path);
}

export interface PathInText {
  readonly path: string;
  /** The number of the first line that contains the path, starting at 1. */
  readonly line: number;
}

/** Matches an absolute path, unless it is the end of a URL, of a relative path, or of a path that starts with a variable. */
const absolutePath = /(?<![\w./~})*-])\/[\w.@+-][\w.@+/-]*/g;

const relativeCredential = /(?<![^\s"'=])[\w.][\w.@+/-]*\.(?:pem|crt|cer|cert|key)(?![^\s"';,])/g;

/**
 * Returns the paths in a configuration file that may be certificates or keys, ignoring comments. Paths with a common certificate
 * or key extension come first. A relative path is resolved against `directory`, which contains the configuration file, and
 * against each base directory that a setting such as haproxy's `crt-base` may specify.
 */
export function credentialPaths(text: string, directory: string): readonly PathInText[] {
  const lines = new Map<string, number>();
  const relative: PathInText[] = [];
  for (const [index, line] of withoutComments(text).split("\n").entries()) {
    const isAboutCredentials = credentialWord.test(line);
    for (const [path] of line.matchAll(absolutePath))
      if ((isAboutCredentials || credentialEnding.test(path)) && !excluded.test(path) && !lines.has(path))
        lines.set(path, index + 1);
    for (const [path] of line.matchAll(relativeCredential)) relative.push({ path, line: index + 1 });
  }
  const bases = [...[...lines.keys()].filter((path) => !credentialEnding.test(path)), directory].slice(
    -maxBases,
  );
  const resolved = relative.flatMap(({ path, line }) =>
    bases.map((base) => ({ path: `${base}/${path}`, line })),
  );
  const rank = ({ path }: PathInText): number => (credentialEnding.test(path) ? 0 : 1);
  return [...[...lines].map(([path, line]) => ({ path, line })), ...resolved].toSorted(
    (a, b) => rank(a) - rank(b),
  );
}

/** Returns the values of haproxy's `crt` that may be directories. haproxy loads every certificate in such a directory. */
export function certificateDirectories(text: string): readonly PathInText[] {
  return withoutComments(text)
    .split("\n")
    .flatMap((content, index) =>
      [...content.matchAll(/(?<=[ \t]crt[ \t]{1,8})\/[\w.@+/-]+/g)].map(([path]) => ({
        path,
        line: index + 1,
      })),
    )
    .filter(({ path }) => !credentialEnding.test(path));
}

/**
 * Removes comments from a configuration file and keeps the line breaks. A block comment is recognized only at the start of a
 * line, because the same characters are common in URL patterns.
 */
export function withoutComments(text: string): string {
  return text
    .replaceAll(/^[ \t]*(?:\/\*[^]*?(?:\*\/|(?![^]))|<!--[^]*?(?:-->|(?![^]))|;.*)/gm, (comment) =>
      comment.replaceAll(/[^\n]/g, ""),
    )
    .replaceAll(/("[^"\n]*")|(?<![^\s;])(?:#|\/\/).*/g, "$1");
}
