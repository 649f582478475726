// The certificate table: each CA, its certificates, where they are stored and which processes use them. Identical copies share a
// row.
import type { JSX } from "preact";
import type {
  ShownAuthority,
  ShownCertificate,
  StoredLine,
  UsedLine,
} from "../../src/daemon/views/documents.ts";
import { dayMs } from "../dates.ts";
import { usePage } from "../page.ts";
import { Icon } from "../parts/icon.tsx";

interface GraphProps {
  readonly authorities: readonly ShownAuthority[];
  readonly nodes: readonly string[];
  /** Whether the dates come from an earlier scan and may be out of date. */
  readonly isOld: boolean;
}

export function CertificateGraph({ authorities, nodes, isOld }: GraphProps): JSX.Element | null {
  const { words, width } = usePage();
  if (authorities.length === 0) return null;
  // The phone layout has no table header that could show the common directory.
  const folder = width === "phone" ? "" : commonFolder(authorities);
  return (
    <div class="graph">
      <div class="graph-head" aria-hidden="true">
        <span>{words.authority}</span>
        <span>{words.certificateAndEnd}</span>
        <span>{folder === "" ? words.storedAt : words.storedBelow(folder)}</span>
        <span>{words.usedBy}</span>
      </div>
      <ul>
        {authorities.map((authority) => (
          <Authority
            key={authority.name}
            authority={authority}
            isOne={nodes.length === 1}
            isOld={isOld}
            folder={folder}
          />
        ))}
      </ul>
    </div>
  );
}

/**
 * Returns the directory, with a trailing slash, that contains most of the paths, or "" if there is none. The header shows it
 * once.
 */
function commonFolder(authorities: readonly ShownAuthority[]): string {
  const paths = authorities.flatMap(({ certificates }) =>
    certificates.flatMap(({ stored }) => stored.map(({ path }) => path)),
  );
  const counts = new Map<string, number>();
  for (const path of paths) {
    const parts = path.split("/").slice(0, -1);
    for (let depth = 3; depth <= parts.length; depth += 1) {
      const folder = `${parts.slice(0, depth).join("/")}/`;
      counts.set(folder, (counts.get(folder) ?? 0) + 1);
    }
  }
  const [most] = [...counts]
    .filter(([folder, count]) => folder.startsWith("/") && count > paths.length / 2)
    .sort(([one, ones], [other, others]) => others - ones || other.length - one.length);
  return most?.[0] ?? "";
}

interface SharedRowProps {
  /** The common directory, which the table header shows. */
  readonly folder: string;
  /** Whether the cluster has a single node, in which case node names are omitted. */
  readonly isOne: boolean;
  readonly isOld: boolean;
}

/** Renders a CA and its certificates. The CA certificate gets a row if its copies differ, it is opened, or it is the only one. */
function Authority({
  authority,
  ...shared
}: SharedRowProps & { readonly authority: ShownAuthority }): JSX.Element {
  const { words, address, go } = usePage();
  const { name, notAfter, certificates } = authority;
  const isOpen = address.open === name;
  const issued = certificates.filter((one) => one.name !== name || isOpen || hasDrift(one));
  const shown = issued.length === 0 ? certificates : issued;
  return (
    <li class="authority">
      <ul>
        {shown.map((certificate, index) => (
          <li key={`${certificate.name} ${certificate.sha256}`} class="branch">
            <div class="graph-row">
              <div class="authority-name">
                {index > 0 ? null : (
                  <>
                    {name === "" ? null : (
                      <button
                        type="button"
                        data-step
                        aria-expanded={isOpen}
                        onClick={() => go({ ...address, open: isOpen ? null : name }, "replace")}
                      >
                        {name}
                      </button>
                    )}
                    <small>{name === "" ? words.unknownAuthority : <End at={notAfter} {...shared} />}</small>
                  </>
                )}
              </div>
              <Certificate certificate={certificate} {...shared} />
            </div>
          </li>
        ))}
      </ul>
    </li>
  );
}

function hasDrift({ stored, used }: ShownCertificate): boolean {
  return [...stored, ...used].some(({ differs }) => differs !== null);
}

function End({ at, isOld }: { readonly at: number | null } & SharedRowProps): JSX.Element {
  const { words, dates } = usePage();
  if (at === null) return <span class="quiet-text">{words.endUnknown}</span>;
  const left = at - Date.now();
  const text = left <= 0 ? words.endedOn(dates.day(at)) : words.endsOn(dates.day(at));
  return <span class={isOld ? "quiet-text" : toneOf(left)}>{text}</span>;
}

function toneOf(left: number): string {
  return left <= 0 ? "down" : left < 30 * dayMs ? "due" : "quiet-text";
}

function Certificate({
  certificate,
  ...shared
}: SharedRowProps & { readonly certificate: ShownCertificate }): JSX.Element {
  const { words, dates, address, go } = usePage();
  const { name, notAfter, stored, used } = certificate;
  const isOpen = address.open === name;
  const isServedOld = used.some(({ differs }) => differs !== null);
  const left = (notAfter ?? Infinity) - Date.now();
  const usedWord = used.some(({ how }) => how === "served") ? words.served : words.loaded;
  return (
    <>
      <div class="wire first" />
      <button
        type="button"
        class="certificate"
        data-step
        aria-expanded={isOpen}
        onClick={() => go({ ...address, open: isOpen ? null : name }, "replace")}
      >
        <b>{name}</b>
        <span class={shared.isOld ? "quiet-text" : toneOf(left)}>
          {notAfter === null ? words.endUnknown : dates.day(notAfter)}
        </span>
        {hasDrift(certificate) ? <span class="unseen">{words.notSame}</span> : null}
      </button>
      <div class="wire" />
      <div class="cell" data-label={words.stored}>
        {stored.length === 0 ? <p class="quiet-text">{words.notStored}</p> : null}
        {stored.map((line) => (
          <Stored key={`${line.path} ${line.nodes.join()}`} line={line} {...shared} />
        ))}
      </div>
      <div class={used.length === 0 ? "" : isServedOld ? "wire differs" : "wire"}>
        {isServedOld ? <i aria-hidden="true">≠</i> : null}
      </div>
      <div class="cell" data-label={usedWord}>
        {[...used]
          .sort((a, b) => Number(b.differs !== null) - Number(a.differs !== null))
          .map((line) => (
            <Used key={`${line.by} ${line.nodes.join()}`} line={line} {...shared} />
          ))}
      </div>
      {isOpen ? <Details certificate={certificate} /> : null}
    </>
  );
}

function Stored({
  line: { nodes, path, differs, lastKnownAt },
  isOne,
  folder,
}: { readonly line: StoredLine } & SharedRowProps): JSX.Element {
  return (
    <p class={differs === null ? "line" : "line due"}>
      {lastKnownAt === undefined ? null : (
        <>
          <Icon shape="lost" />{" "}
        </>
      )}
      {isOne ? null : <span>{shortened(nodes)} </span>}
      <code>{path.startsWith(folder) ? path.slice(folder.length) : path}</code>
      {differs === null ? null : <span> {differs}</span>}
    </p>
  );
}

function Used({
  line: { nodes, by, how, differs },
  isOne,
}: { readonly line: UsedLine } & SharedRowProps): JSX.Element {
  const isQuiet = how === "loaded" && differs === null;
  return (
    <p class={differs === null ? (isQuiet ? "line quiet-text" : "line") : "line due"}>
      {isOne ? null : differs === null ? <span>{shortened(nodes)} </span> : <b>{shortened(nodes)} </b>}
      {by}
      {differs === null ? null : ` ${differs}`}
    </p>
  );
}

const maxNodes = 6;

/** Abbreviates a long list of nodes. The details show all of them. */
function shortened(nodes: readonly string[]): string {
  if (nodes.length <= maxNodes) return nodes.join(" ");
  return `${nodes.slice(0, 3).join(" ")} +${nodes.length - 3}`;
}

function Details({ certificate }: { readonly certificate: ShownCertificate }): JSX.Element {
  const { words, dates } = usePage();
  const { subject, sans, sha256, serial, notBefore, notAfter, keyAlgorithm, usages, stored } = certificate;
  const nodes = [...new Set(stored.flatMap((line) => line.nodes))];
  const facts: readonly (readonly [name: string, value: string, isCode?: boolean])[] = [
    [words.names, sans.join(", ") || words.noNames],
    [words.subject, subject],
    [words.valid, [notBefore, notAfter].map((at) => (at === null ? "?" : dates.day(at))).join(" – ")],
    [words.key, keyAlgorithm],
    [words.usages, usages.join(", ")],
    ["SHA-256", sha256, true],
    [words.serial, serial, true],
    [words.everyNode, nodes.join(" ")],
  ];
  return (
    <dl class="details">
      {facts.map(([name, value, isCode]) =>
        value === "" ? null : (
          <div key={name}>
            <dt>{name}</dt>
            <dd class={isCode === true ? "code" : ""}>{value}</dd>
          </div>
        ),
      )}
    </dl>
  );
}
