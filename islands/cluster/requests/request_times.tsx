/** Lists when each node answered a request. The view "Quorums and hints" draws the same request. */
import { describeAnswer, type RequestTiming } from "../../../components/plots/request_timing.ts";

export function RequestTimes({ timing }: { readonly timing: RequestTiming }) {
  return (
    <section class="request-times">
      <h3>Answers</h3>
      <p>{describeAnswer(timing)}</p>
      <ul class="plain">
        {timing.replicaTimings.map(({ node, note }, i) => (
          <li key={i}>
            <b>{node}</b> {note}
          </li>
        ))}
      </ul>
      <p class="small">Time starts when the request reached {timing.coordinator}.</p>
    </section>
  );
}
