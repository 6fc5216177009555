/**
 * A link that opens another page's question in the workbench, or the reason why that is not
 * possible.
 */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { STATED_TITLE, type StatedQuestion } from "../../lib/experiments/experiment.ts";
import { linkQuestion } from "../time_machine/link.ts";

export function WorkbenchLink(
  { stated }: { readonly stated: StatedQuestion | null | undefined },
): JSX.Element | null {
  // The link is built asynchronously. It is stored with its question's text, so that an outdated
  // link is never shown.
  const text = JSON.stringify(stated);
  const [packed, setPacked] = useState<{ text: string; fragment: string | null }>();
  useEffect(() => {
    if (!stated || "whyNot" in stated) return;
    let isCurrent = true;
    linkQuestion({ ...stated.question, title: STATED_TITLE })
      .then((fragment) => isCurrent && setPacked({ text, fragment }));
    return () => {
      isCurrent = false;
    };
  }, [text]);
  if (!stated) return null;
  const fragment = packed?.text === text ? packed.fragment : undefined;
  if ("whyNot" in stated || fragment === null) {
    const why = "whyNot" in stated ? stated.whyNot : "The question is too large for an address.";
    return <span class="bench-save small">The workbench cannot open this. {why}</span>;
  }
  return (
    <span class="bench-save small js-only">
      {fragment && <a href={`/experiments/own${fragment}`}>Open in the workbench</a>}
    </span>
  );
}
