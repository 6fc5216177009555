/** Starts and follows the child process that computes the points of a run (`points_process.ts`). */
import { fileURLToPath } from "node:url";
import { sendSignal } from "../../cluster/launcher/node_process.ts";
import { readLines } from "../../cluster/launcher/text_lines.ts";
import { CACHED_ONLY, childUrl } from "../../nodes/system/installation.ts";
import { LineSplitter } from "../../nodes/rpc/line_splitter.ts";
import type { PointsMessage, PointsTask } from "./points_messages.ts";

const PROGRAM = fileURLToPath(childUrl("server/runs/points_process.ts"));
/** The longest JSON of one point's result that is accepted from the process. */
const POINT_CHARACTERS_MAX = 67_108_864;
const STDERR_LINES_MAX = 20;
/**
 * A process that has not ended this long after a stop is killed. It may need a moment to end a live
 * cluster.
 */
const STOP_TIMEOUT_MS = 8_000;

export interface PointsChild {
  /**
   * Resolves when the process has ended: with null if it computed every point or was stopped, and
   * otherwise with the reason. Never rejects.
   */
  readonly ended: Promise<string | null>;
  /**
   * Stops the process, which loses the points in progress. `ended` resolves once the process is
   * gone.
   */
  stop(): void;
}

/** Starts the process. `onMessage` gets every point and the progress. */
export function startPoints(
  task: PointsTask,
  onMessage: (message: PointsMessage) => void,
): PointsChild {
  const child = new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", ...CACHED_ONLY, PROGRAM],
    env: { NO_COLOR: "1" },
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  const input = child.stdin.getWriter();
  // The write fails if the process ends before it reads its input. Its exit then reports the
  // reason.
  input.write(new TextEncoder().encode(JSON.stringify(task) + "\n")).catch(() => {});
  let timer: ReturnType<typeof setTimeout> | undefined;
  let isStopped = false;
  const stop = () => {
    if (isStopped) return;
    isStopped = true;
    input.close().catch(() => {});
    timer = setTimeout(() => sendSignal(child, "SIGKILL"), STOP_TIMEOUT_MS);
  };
  const ended = follow(child, onMessage, () => isStopped).finally(() => {
    clearTimeout(timer);
    input.close().catch(() => {});
  });
  return { ended, stop };
}

async function follow(
  child: Deno.ChildProcess,
  onMessage: (message: PointsMessage) => void,
  isStopped: () => boolean,
): Promise<string | null> {
  const errors: string[] = [];
  const reading = readLines(child.stderr, (line) => {
    errors.push(line);
    if (errors.length > STDERR_LINES_MAX) errors.shift();
  });
  let failure: string | null | undefined;
  try {
    const lines = new LineSplitter(POINT_CHARACTERS_MAX);
    for await (
      const text of child.stdout.pipeThrough(new TextDecoderStream("utf-8", { ignoreBOM: true }))
    ) {
      for (const line of lines.take(text)) {
        const message = JSON.parse(line) as PointsMessage;
        if ("ended" in message) failure = message.ended.failure;
        else onMessage(message);
      }
    }
  } catch (error) {
    sendSignal(child, "SIGKILL");
    failure = error instanceof Error ? error.message : `${error}`;
  }
  const { code } = await child.status;
  await reading;
  if (failure !== undefined) return failure;
  if (isStopped()) return null;
  return [`The process ended with code ${code}`, ...errors].join("\n");
}
