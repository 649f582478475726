// Stores the user's preferences in localStorage, which a browser may block.
export function readPreference(name: string): string | null {
  try {
    return localStorage.getItem(`perennial.${name}`);
  } catch {
    return null;
  }
}

export function savePreference(name: string, value: string): void {
  try {
    localStorage.setItem(`perennial.${name}`, value);
  } catch {
    // Storage is unavailable, so the preference applies only to this tab.
  }
}
