// The light or dark theme: the user's choice, or else the system preference.
import { useCallback, useLayoutEffect, useState } from "preact/hooks";
import { keep, kept } from "../kept.ts";

export interface Theme {
  readonly isDark: boolean;
  readonly turn: () => void;
}

export function useTheme(): Theme {
  const [system] = useState(() => matchMedia("(prefers-color-scheme: dark)"));
  const [isDark, setDark] = useState(() => (kept("theme") ?? (system.matches ? "dark" : "light")) === "dark");
  useLayoutEffect(() => {
    document.documentElement.dataset["theme"] = isDark ? "dark" : "light";
  }, [isDark]);
  useLayoutEffect(() => {
    const follow = (): void => {
      if (kept("theme") === null) setDark(system.matches);
    };
    system.addEventListener("change", follow);
    return () => system.removeEventListener("change", follow);
  }, [system]);
  const turn = useCallback(() => {
    keep("theme", isDark ? "light" : "dark");
    setDark(!isDark);
  }, [isDark]);
  return { isDark, turn };
}
