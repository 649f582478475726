// Keyboard shortcuts. They are disabled while the user types in a field, except for Escape in the search field.
import type { View } from "./address.ts";

export interface KeyActions {
  readonly onView: (view: View) => void;
  readonly onAll: () => void;
  readonly onKeys: () => void;
}

const afterG: Readonly<Record<string, View>> = { c: "clusters", p: "plans", r: "runs", h: "history" };

/** Listens for keyboard shortcuts, and returns a function that stops listening. */
export function followKeys(actions: () => KeyActions): () => void {
  let isAfterG = false;
  const onKey = (event: KeyboardEvent): void => {
    const { key, target } = event;
    if (event.metaKey || event.ctrlKey || event.altKey || document.querySelector("dialog[open]") !== null)
      return;
    const field = document.getElementById("find");
    const isTyping = target instanceof HTMLInputElement && !["radio", "checkbox"].includes(target.type);
    if (key === "Escape" && (!isTyping || target === field)) {
      if (target === field) field?.blur();
      actions().onAll();
      return;
    }
    if (isTyping) return;
    const view = isAfterG ? afterG[key] : undefined;
    isAfterG = key === "g";
    if (view !== undefined) actions().onView(view);
    else if (key === "?") actions().onKeys();
    else if (key === "j" || key === "k") step(key === "j" ? 1 : -1);
    else if (key === "/" && field instanceof HTMLInputElement) {
      event.preventDefault();
      field.focus();
      field.select();
    }
  };
  document.addEventListener("keydown", onKey);
  return () => document.removeEventListener("keydown", onKey);
}

/** Moves the focus to the next or previous item that can be opened. */
function step(by: 1 | -1): void {
  const all = [...document.querySelectorAll<HTMLElement>("[data-step]")];
  const at = all.findIndex((element) => element === document.activeElement);
  all[Math.max(0, Math.min(all.length - 1, at + by))]?.focus();
}
