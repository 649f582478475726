// The footer: the user name if the top bar has no room for it, the logout button, and the daemon's time zone if it is not the
// user's.
import type { JSX } from "preact";
import { usePage } from "../page.ts";
import { useAction } from "./use-action.ts";

export function Footer({ onLogOut }: { readonly onLogOut: () => void }): JSX.Element | null {
  const { words, session, api, width } = usePage();
  const { isBusy, run } = useAction();
  const { zone } = session;
  const isElsewhere = zone !== Intl.DateTimeFormat().resolvedOptions().timeZone;
  const logOut = (): void =>
    run(async () => {
      await api.send("DELETE", "session");
      onLogOut();
    });
  if (width === "wide" && !session.canLogOut && !isElsewhere) return null;
  return (
    <footer>
      {width === "wide" ? null : <span>{words.loggedIn(session.user, session.role)}</span>}
      {session.canLogOut ? (
        <button type="button" class="quiet" aria-disabled={isBusy} onClick={logOut}>
          {words.logOut}
        </button>
      ) : null}
      {isElsewhere ? <span>{words.timesIn(zone)}</span> : null}
    </footer>
  );
}
