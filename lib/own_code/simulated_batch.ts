/** `POST /kv` at a simulated node. Each line is a request of its own in the run. */
import type { NodeRequest } from "../client/http.ts";
import type { Refusal } from "../client/results.ts";
import { BATCH_TYPE } from "../node_api/batch_limits.ts";
import type { HttpAnswer } from "../node_api/http/answers.ts";
import type { Line, RawLine } from "../node_api/http/batch_lines.ts";
import { type BatchRoom, BatchRun, type LineServer } from "../node_api/http/batch_runs.ts";
import type { Wait } from "./live_run.ts";

/** Gets the node's answer, or the reason why the connection has brought none. */
export type End = (answer: HttpAnswer | Refusal) => void;

interface SimulatedServer extends Omit<LineServer, "serve"> {
  readonly room: BatchRoom;
  readonly send: (line: Line, end: End) => Wait;
}

/** The answer to a batch, whose lines have gone to `onLines`. */
export const SERVED: HttpAnswer = {
  status: 200,
  content: { type: BATCH_TYPE, body: "" },
  headers: {},
};

/** There must be a line. Once the connection has failed for one, no further line is sent. */
export function sendBatch(
  { onLines, signal }: NodeRequest,
  lines: readonly RawLine[],
  { room, send, ...server }: SimulatedServer,
  end: End,
): Pick<Wait, "keep"> {
  const waits = new Set<Wait>();
  let failure: Refusal | null = null;
  let mayHaveArrived = false;
  const serve: LineServer["serve"] = (line, answered) => {
    const wait = send(line, (answer) => {
      waits.delete(wait);
      const hasFailed = "error" in answer;
      if (hasFailed) failure ??= answer;
      if (hasFailed) run.dropUnstarted();
      mayHaveArrived ||= !hasFailed || !answer.definite;
      answered(hasFailed ? null : answer);
      if (run.hasAnswers) {
        const text = run.take();
        onLines?.(new TextEncoder().encode(text));
      }
      if (!run.isDone) return;
      close();
      end(failure === null ? SERVED : { ...failure, definite: !mayHaveArrived });
    });
    waits.add(wait);
  };
  const run = new BatchRun(room, lines, { ...server, serve });
  const close = (): void => {
    signal?.removeEventListener("abort", close);
    run.close();
  };
  signal?.addEventListener("abort", close);
  run.advance();
  return { keep: (isKept) => waits.forEach((wait) => wait.keep(isKept)) };
}
