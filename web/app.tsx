// The root component: handles login, routes to the view in the URL, and provides the context that all views share.
import type { JSX } from "preact";
import { useCallback, useEffect, useLayoutEffect, useMemo, useReducer, useRef, useState } from "preact/hooks";
import type { Problem, Session } from "../src/daemon/views/documents.ts";
import { type Address, parseNavigationUrl, formatHref, type Language } from "./address.ts";
import { createApi } from "./api.ts";
import { createDateFormats } from "./dates.ts";
import { createDocuments, DaemonResponseError } from "./documents.ts";
import { followKeys, type KeyActions } from "./keyboard.ts";
import { followChanges } from "./live.ts";
import { addressWith, type Page, PageContext, type Width } from "./page.ts";
import { ConnectionBanner } from "./parts/connection-banner.tsx";
import { DaemonBanners } from "./parts/daemon-banners.tsx";
import { Footer } from "./parts/footer.tsx";
import { TopBar } from "./parts/top-bar.tsx";
import { useTheme } from "./parts/use-theme.ts";
import { savePreference, readPreference } from "./preferences.ts";
import { Cluster } from "./views/cluster.tsx";
import { History } from "./views/history.tsx";
import { Keys } from "./views/keys.tsx";
import { LogIn } from "./views/log-in.tsx";
import { Overview } from "./views/overview.tsx";
import { Plan } from "./views/plan.tsx";
import { Plans } from "./views/plans.tsx";
import { Run } from "./views/run.tsx";
import { Runs } from "./views/runs.tsx";
import { en } from "./words/en.ts";
import { zh } from "./words/zh.ts";

/** The current session. It is undefined until the daemon has responded, and null if a login is required. */
type SessionState = Session | null | undefined;

export function App(): JSX.Element {
  const [address, go] = useAddress();
  const lang = languageOf(address);
  const words = lang === "zh" ? zh : en;
  const [session, setSession] = useState<SessionState>(undefined);
  const [problem, setProblem] = useState<Problem | null>(null);
  const current = useRef<SessionState>(undefined);
  current.current = session;
  const api = useMemo(
    () =>
      createApi(
        () => current.current ?? null,
        () => setSession(null),
      ),
    [],
  );

  const greet = useCallback(async (): Promise<void> => {
    try {
      setSession((await api.get("session")) as Session);
      setProblem(null);
    } catch (error) {
      if (error instanceof DaemonResponseError && error.status === 401) setSession(null);
      else setProblem(error instanceof DaemonResponseError ? error.problem : { error: "", hint: "" });
    }
  }, [api]);
  useEffect(() => void greet(), [greet]);
  useEffect(() => {
    if (problem === null) return undefined;
    const timer = setTimeout(() => void greet(), 3000);
    return () => clearTimeout(timer);
  }, [problem, greet]);
  useEffect(() => {
    document.documentElement.lang = lang === "zh" ? "zh-CN" : "en";
  }, [lang]);
  const theme = useTheme();

  if (session === undefined)
    return problem === null ? (
      <main id="main" aria-busy="true" />
    ) : (
      <main id="main">
        <div class="void" role="alert">
          <h1>{words.old(0)}</h1>
          <p>{problem.error === "" ? words.noAnswer : problem.error}</p>
        </div>
      </main>
    );
  if (session === null) {
    const logIn = async (user: string, password: string): Promise<void> => {
      await api.send("POST", "session", { user, password });
      await greet();
    };
    return <LogIn words={words} onLogIn={logIn} />;
  }
  return <Inside {...{ address, go, lang, words, session, api, theme }} onLogOut={() => setSession(null)} />;
}

function languageOf({ lang }: Address): Language {
  const wanted = lang ?? readPreference("lang") ?? navigator.language;
  return wanted.startsWith("zh") ? "zh" : "en";
}

type InsideProps = Pick<Page, "address" | "go" | "lang" | "words" | "session" | "api"> & {
  readonly theme: ReturnType<typeof useTheme>;
  readonly onLogOut: () => void;
};

function Inside({ theme, onLogOut, ...given }: InsideProps): JSX.Element {
  const { address, go, lang, words, session, api } = given;
  const documents = useMemo(() => createDocuments(api.get), [api]);
  const dates = useMemo(() => createDateFormats(lang, session.zone), [lang, session.zone]);
  const width = useWidth();
  const [said, say] = useState("");
  const [hasKeys, setHasKeys] = useState(false);
  const page: Page = useMemo(
    () => ({ address, go, lang, words, session, api, documents, dates, width, say }),
    [address, go, lang, words, session, api, documents, dates, width],
  );
  useEffect(() => followChanges(documents), [documents]);
  useKeys({
    onView: (view) => go(addressWith(page, { view })),
    onAll: () => go(addressWith(page, {})),
    onKeys: () => setHasKeys(true),
  });
  useArrival(address);
  return (
    <PageContext.Provider value={page}>
      <a class="skip" href="#main">
        {words.toContent}
      </a>
      <TopBar isDark={theme.isDark} onTheme={theme.turn} onKeys={() => setHasKeys(true)} />
      <main id="main" tabIndex={-1}>
        <ConnectionBanner />
        <DaemonBanners />
        <Shown address={address} />
      </main>
      <Footer onLogOut={onLogOut} />
      {hasKeys ? <Keys onClose={() => setHasKeys(false)} /> : null}
      <div class="unseen" role="status">
        {said}
      </div>
    </PageContext.Provider>
  );
}

function Shown({ address: { view, id, cluster, user } }: { readonly address: Address }): JSX.Element {
  switch (view) {
    case "clusters":
      return id === null ? <Overview /> : <Cluster key={id} id={id} />;
    case "plans":
      return id === null ? <Plans /> : <Plan key={id} id={id} />;
    case "runs":
      return id === null ? <Runs /> : <Run key={id} id={id} />;
    case "history":
      return <History key={`${cluster} ${user}`} cluster={cluster} user={user} />;
  }
}

/** Moves the focus to the main content when the view changes, so that a screen reader reads its heading next. */
function useArrival({ view, id }: Address): void {
  const before = useRef(`${view} ${id}`);
  useLayoutEffect(() => {
    if (before.current === `${view} ${id}`) return;
    before.current = `${view} ${id}`;
    const field = document.getElementById("find");
    if (document.activeElement === field) return;
    document.getElementById("main")?.focus({ preventScroll: true });
  }, [view, id]);
}

function useKeys(actions: KeyActions): void {
  const latest = useRef(actions);
  latest.current = actions;
  useEffect(() => followKeys(() => latest.current), []);
}

function useWidth(): Width {
  const queries = useMemo(() => [860, 1180].map((px) => matchMedia(`(max-width: ${px}px)`)), []);
  const [, draw] = useReducer((count: number) => count + 1, 0);
  useEffect(() => {
    const onChange = (): void => draw(0);
    for (const query of queries) query.addEventListener("change", onChange);
    return () => {
      for (const query of queries) query.removeEventListener("change", onChange);
    };
  }, [queries]);
  const [phone, slim] = queries;
  return phone?.matches === true ? "phone" : slim?.matches === true ? "slim" : "wide";
}

/** Returns the navigation state and a function that changes it. Links change it too, without reloading the page. */
function useAddress(): readonly [Address, Page["go"]] {
  const [address, setAddress] = useState(() => parseNavigationUrl(new URL(location.href)));
  const go = useCallback<Page["go"]>((next, how = "push") => {
    if (next.lang !== null) savePreference("lang", next.lang);
    const before = location.pathname;
    if (how === "push") history.pushState(null, "", formatHref(next));
    else history.replaceState(null, "", formatHref(next));
    setAddress(next);
    if (how === "push" && location.pathname !== before) scrollTo(0, 0);
  }, []);
  useEffect(() => {
    const onPop = (): void => setAddress(parseNavigationUrl(new URL(location.href)));
    const onClick = (event: MouseEvent): void => {
      const isPlain =
        event.button === 0 && !(event.metaKey || event.ctrlKey || event.shiftKey || event.altKey);
      const link = event.target instanceof Element ? event.target.closest("a:not([download])") : null;
      const href = link?.getAttribute("href");
      if (!isPlain || event.defaultPrevented || href === null || href === undefined || !href.startsWith("/"))
        return;
      event.preventDefault();
      go(parseNavigationUrl(new URL(href, location.origin)));
    };
    addEventListener("popstate", onPop);
    document.addEventListener("click", onClick);
    return () => {
      removeEventListener("popstate", onPop);
      document.removeEventListener("click", onClick);
    };
  }, [go]);
  return [address, go];
}
