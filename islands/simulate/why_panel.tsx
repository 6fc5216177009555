/** Why something happened, told from the run itself, with a way to check the explanation. */
import { formatMs } from "../../lib/text/format.ts";
import type { TimeMachine } from "./timeline/session.ts";

export function WhyPanel({ machine }: { readonly machine: TimeMachine }) {
  const asked = machine.why.value;
  if (asked === null) return null;
  const { mark, explanation } = asked;
  return (
    <section class="message-story" aria-label="Why did this happen?">
      <h2>Why? {mark.text}</h2>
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
              The message{explanation.messages.length > 1 ? ` ${i + 1}` : ""}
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
      <button type="button" class="quiet" onClick={() => machine.askWhy(null)}>Close</button>
    </section>
  );
}
