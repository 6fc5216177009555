import { formatMs } from "../../../lib/text/format.ts";
import type { TimeMachine } from "../time_machine.ts";

/**
 * Shows the current time in the run. It is its own component, so that its parent is not re-rendered
 * while the run plays.
 */
export function Instant({ machine }: { readonly machine: TimeMachine }) {
  return <>{formatMs(machine.at.value / 1_000)}</>;
}
