// The light or dark theme: the user's choice, or else the system preference.
import { useCallback, useLayoutEffect, useState } from "preact/hooks";
import { savePreference, readPreference } from "../preferences.ts";

export interface Theme {
  readonly isDark: boolean;
  readonly turn: () => void;
}

export function useTheme(): Theme {
  const [system] = useState(() => matchMedia("(prefers-color-scheme: dark)"));
  const [isDark, setDark] = useState(
    () => (readPreference("theme") ?? (system.matches ? "dark" : "light")) === "dark",
  );
  useLayoutEffect(() => {
    document.documentElement.dataset["theme"] = isDark ? "dark" : "light";
  }, [isDark]);
  useLayoutEffect(() => {
    const follow = (): void => {
      if (readPreference("theme") === null) setDark(system.matches);
    };
    system.addEventListener("change", follow);
    return () => system.removeEventListener("change", follow);
  }, [system]);
  const turn = useCallback(() => {
    savePreference("theme", isDark ? "light" : "dark");
    setDark(!isDark);
  }, [isDark]);
  return { isDark, turn };
}
