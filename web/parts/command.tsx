// A shell command with a copy button.
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { usePage } from "../page.ts";

const shownMs = 1500;

export function Command({ text }: { readonly text: string }): JSX.Element {
  const { words, say } = usePage();
  const [isCopied, setCopied] = useState(false);
  useEffect(() => {
    if (!isCopied) return undefined;
    const timer = setTimeout(() => setCopied(false), shownMs);
    return () => clearTimeout(timer);
  }, [isCopied]);
  const copy = (): void => {
    void copyText(text).then((worked) => {
      setCopied(worked);
      if (worked) say(words.copied);
    });
  };
  return (
    <div class="command">
      <code>{broken(text)}</code>
      <button type="button" class="quiet" onClick={copy} aria-label={`${words.copy}: ${text}`}>
        {isCopied ? words.copied : words.copy}
      </button>
    </div>
  );
}

/** Marks up a command so that a long line wraps before `-f FILE`, which stays on one line if it fits. */
function broken(text: string): ComponentChildren {
  const at = text.lastIndexOf(" -f ");
  if (at < 0) return text;
  return (
    <>
      {text.slice(0, at + 1)}
      <span class="phrase">{text.slice(at + 1)}</span>
    </>
  );
}

/** Copies text to the clipboard. Falls back to `execCommand`, because the Clipboard API is unavailable over remote plain HTTP. */
async function copyText(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    const field = document.createElement("textarea");
    field.className = "unseen";
    field.value = text;
    const before = document.activeElement;
    document.body.append(field);
    field.select();
    const worked = document.execCommand("copy");
    field.remove();
    if (before instanceof HTMLElement) before.focus({ preventScroll: true });
    return worked;
  }
}
