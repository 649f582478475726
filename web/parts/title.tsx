// The heading of a view, which also sets the title of the browser tab.
import type { ComponentChildren, JSX } from "preact";
import { useEffect } from "preact/hooks";
import { usePage } from "../page.ts";

interface TitleProps {
  readonly text: string;
  /** Text to append to the tab title, for information that the heading shows through `children`. */
  readonly answer?: string;
  readonly children?: ComponentChildren;
}

export function Title({ text, answer = "", children }: TitleProps): JSX.Element {
  const { words } = usePage();
  const tab = answer === "" ? text : `${text}${words.colon}${answer}`;
  useEffect(() => {
    document.title = `${tab} · Perennial`;
  }, [tab]);
  return (
    <h1>
      <Phrases text={text} />
      {children}
    </h1>
  );
}

/** Renders a text so that Chinese wraps only after punctuation, which keeps phrases together. */
export function Phrases({ text }: { readonly text: string }): JSX.Element {
  const { lang } = usePage();
  if (lang !== "zh") return <>{text}</>;
  return (
    <>
      {text.split(/(?<=[，；：。])/).map((phrase, index) => (
        <span key={index} class="phrase">
          {phrase}
        </span>
      ))}
    </>
  );
}
