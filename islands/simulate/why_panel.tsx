/** Why something happened, told from the run itself, with a way to check the explanation. */
import { formatMs } from "../../lib/text/format.ts";
import type { TimeMachine } from "./timeline/session.ts";

interface WhyProps {
  readonly machine: TimeMachine;
  readonly onClose?: () => void;
}

export function WhyPanel({ machine, onClose = () => machine.askWhy(null) }: WhyProps) {
  const asked = machine.why.value;
  if (asked === null) return null;
  const { title, explanation } = asked;
  return (
    <section class="message-story" aria-label="Why did this happen?">
      <h2>Why? {title}</h2>
      {explanation === null ? <p aria-busy="true">Looking back</p> : (
        <>
          {explanation.sentences.map(({ text, at }, i) => (
            <p key={i}>
              {text}{" "}
              <button type="button" class="quiet" onClick={() => machine.goTo(at)}>
                {formatMs(at / 1_000)}
              </button>
            </p>
          ))}
          {explanation.messages.map((message, i) => (
            <button
              key={message}
              type="button"
              class="quiet"
              onClick={() => machine.selectMessage("main", message)}
            >
              {explanation.messages.length > 1 ? `Message ${i + 1}` : "The message"}
            </button>
          ))}
          {explanation.remedy !== null && (
            <p>
              It would not have happened {explanation.remedy.text}.{" "}
              <button type="button" class="secondary" onClick={() => machine.tryRemedy()}>
                Check that
              </button>
            </p>
          )}
        </>
      )}
      <button type="button" class="quiet" onClick={onClose}>Close</button>
    </section>
  );
}
