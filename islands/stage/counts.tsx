/**
 * The table that counts the outcomes of all requests so far, beside the counts from before the last
 * change of a knob.
 */
import { useComputed } from "@preact/signals";
import { QuietButton } from "../../components/buttons.tsx";
import type { RunView } from "../time_machine/protocol.ts";
import type { CartStage } from "./cart_stage.ts";
import { figuresOf } from "./figures.ts";
import { describeKnobs } from "./plot.ts";

/** While the run plays, the counts are updated at this interval, in virtual µs. */
const COUNT_US = 20_000;

export function Counts({ stage, run }: { readonly stage: CartStage; readonly run: RunView }) {
  const at = useComputed(() => {
    const { now } = stage;
    return stage.machine.playing.value ? now - now % COUNT_US : now;
  }).value;
  const previous = stage.previous.value;
  const before = previous === null ? null : figuresOf(previous.run, at);
  return (
    <table class="counts">
      <caption class={previous === null ? "unseen" : ""}>
        {previous === null ? "Counts" : `Before: ${describeKnobs(previous.knobs)}`}
      </caption>
      <thead>
        <tr>
          <th scope="col">So far</th>
          {before !== null && <th scope="col">Before</th>}
          <th scope="col">Now</th>
          <td />
        </tr>
      </thead>
      <tbody>
        {figuresOf(run, at).map(({ name, about, text, example }, i) => (
          <tr key={name} data-figure={name}>
            <th scope="row">
              {name} <small>{about}</small>
            </th>
            {before !== null && <td class="is-before">{before[i]?.text}</td>}
            <td class="is-now">{text}</td>
            <td>
              <QuietButton
                aria-label={`Why? ${name}`}
                disabled={example === undefined}
                onClick={() => example && stage.ask(example)}
              >
                Why?
              </QuietButton>
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
