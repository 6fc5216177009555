/** Lists when each node answered a request. The view "Quorums and hints" draws the same request. */
import { describeAnswer, type Waterfall } from "../../../components/plots/waterfall.ts";

export function RequestTimes({ waterfall }: { readonly waterfall: Waterfall }) {
  return (
    <section class="request-times">
      <h3>Answers</h3>
      <p>{describeAnswer(waterfall)}</p>
      <ul class="plain">
        {waterfall.bars.map(({ node, note }, i) => (
          <li key={i}>
            <b>{node}</b> {note}
          </li>
        ))}
      </ul>
      <p class="small">Time starts when the request reached {waterfall.coordinator}.</p>
    </section>
  );
}
