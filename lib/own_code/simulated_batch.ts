/**
 * Serves a batch (`POST /kv`) at a simulated node. Each line becomes a separate request of the run.
 */
import type { NodeRequest } from "../client/http.ts";
import type { Refusal } from "../client/results.ts";
import { BATCH_TYPE } from "../node_api/batch_limits.ts";
import type { HttpAnswer } from "../node_api/http/answers.ts";
import type { Line, RawLine } from "../node_api/http/batch_lines.ts";
import { type BatchLimiter, BatchRun, type LineServer } from "../node_api/http/batch_runs.ts";
import type { Wait } from "./live_run.ts";

/** A callback that receives the node's answer, or the connection failure that prevented one. */
export type OnAnswer = (answer: HttpAnswer | Refusal) => void;

interface SimulatedServer extends Omit<LineServer, "serve"> {
  readonly limiter: BatchLimiter;
  readonly send: (line: Line, end: OnAnswer) => Wait;
}

/** The final answer to a batch. Its body is empty, as the lines have already gone to `onLines`. */
export const SERVED: HttpAnswer = {
  status: 200,
  content: { type: BATCH_TYPE, body: "" },
  headers: {},
};

/**
 * Sends the lines of a batch, of which there must be at least one. Once the connection has failed
 * for one line, no further line is started.
 */
export function sendBatch(
  { onLines, signal }: NodeRequest,
  lines: readonly RawLine[],
  { limiter, send, ...server }: SimulatedServer,
  end: OnAnswer,
): Pick<Wait, "keepAlive"> {
  const waits = new Set<Wait>();
  let failure: Refusal | null = null;
  let mayHaveArrived = false;
  const serve: LineServer["serve"] = (line, answered) => {
    const wait = send(line, (answer) => {
      waits.delete(wait);
      const hasFailed = "error" in answer;
      if (hasFailed) {
        failure ??= answer;
        run.dropUnstarted();
      }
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
  const run = new BatchRun(limiter, lines, { ...server, serve });
  const close = (): void => {
    signal?.removeEventListener("abort", close);
    run.close();
  };
  signal?.addEventListener("abort", close);
  run.advance();
  return { keepAlive: (isKept) => waits.forEach((wait) => wait.keepAlive(isKept)) };
}
