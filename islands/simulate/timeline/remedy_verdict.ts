/** Whether the change that "Why?" proposed has removed what was asked about. */
import { AFTERMATH_US, type Mark } from "../../../lib/simulation/timeline/marks.ts";
import { formatMs, wordFor } from "../../../lib/text/format.ts";
import type { OperationView, RunView } from "./protocol.ts";

type Run = Pick<RunView, "marks" | "operations">;

export interface RemedyVerdict {
  readonly met: boolean;
  readonly text: string;
}

/** `remedy` completes "It would not have happened …". */
export function remedyVerdict(mark: Mark, remedy: string, run: Run, changed: Run): RemedyVerdict {
  const again = counterpartOf(mark, run, changed);
  if (again !== undefined) {
    return { met: false, text: `Not confirmed. It also happens ${remedy}: ${again.text}.` };
  }
  const others = changed.marks.filter(({ kind }) => kind === mark.kind).length;
  const rest = others === 0
    ? ""
    : ` ${others === 1 ? "One other event" : `${others} other events`} of this kind ` +
      `${wordFor(others, "remains", "remain")}.`;
  const when = formatMs(mark.at / 1_000);
  return {
    met: true,
    text: `Confirmed. What happened at ${when} does not happen ${remedy}.${rest}`,
  };
}

/** The same event in the changed run, where its time and its request's number may differ. */
function counterpartOf(mark: Mark, run: Run, changed: Run): Mark | undefined {
  const operation = run.operations.find(({ id }) => id === mark.operations[0]);
  if (operation === undefined) {
    const alike = ({ marks }: Run) =>
      marks.filter(({ text, at }) => text === mark.text && at <= mark.at + AFTERMATH_US);
    return alike(changed)[alike(run).length - 1];
  }
  const distance = ({ startedAt }: OperationView) => Math.abs(startedAt - operation.startedAt);
  const [same] = changed.operations
    .filter(({ kind, key, node }) =>
      kind === operation.kind && key === operation.key && node === operation.node
    )
    .toSorted((a, b) => distance(a) - distance(b));
  return changed.marks.find(({ kind, operations }) =>
    kind === mark.kind && operations[0] === same?.id
  );
}
