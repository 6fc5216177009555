/**
 * The "Why?" panel, which explains an event from the run's evidence, and offers a run in which it
 * does not happen.
 */
import { useEffect, useRef } from "preact/hooks";
import { QuietButton, SecondaryButton } from "../../../components/buttons.tsx";
import { formatInstant } from "../../../lib/text/format.ts";
import type { TimeMachine } from "../time_machine.ts";

interface WhyProps {
  readonly machine: TimeMachine;
  readonly onClose?: (() => void) | undefined;
}

export function WhyPanel({ machine, onClose = () => machine.askWhy(null) }: WhyProps) {
  const asked = machine.why.value;
  const panel = useRef<HTMLElement>(null);
  // The panel is scrolled into view, because in a narrow window it opens off screen.
  useEffect(() => void panel.current?.scrollIntoView({ block: "nearest" }), [asked?.request]);
  if (asked === null) return null;
  const { title, explanation } = asked;
  return (
    <section ref={panel} class="message-story is-why" aria-label="Why did this happen?">
      <h2>{title}</h2>
      {explanation === null ? <p aria-busy="true">Looking back</p> : (
        <>
          <p class="why-cause">{explanation.cause}</p>
          {explanation.remedy !== null && (
            <p>
              It does not happen in a run {explanation.remedy.text}.{" "}
              <SecondaryButton onClick={() => machine.showRemedy()}>Show that run</SecondaryButton>
            </p>
          )}
          {explanation.sentences.length > 0 && (
            <details key={asked.request}>
              <summary>Evidence</summary>
              {explanation.sentences.map(({ text, at }, i) => (
                <p key={i}>
                  {text}{" "}
                  <QuietButton onClick={() => machine.goTo(at)}>{formatInstant(at)}</QuietButton>
                </p>
              ))}
            </details>
          )}
        </>
      )}
      <QuietButton onClick={onClose}>Close</QuietButton>
    </section>
  );
}
