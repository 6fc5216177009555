/**
 * The process that computes the points of a run, started by `points_child.ts`. With a separate
 * process, the dashboard stays responsive and does not disturb live measurements, and a run can
 * always be stopped.
 */
import { preparePlan } from "../../lib/experiments/prepare.ts";
import { PointFailure, type RunProgress } from "../../lib/experiments/runner.ts";
import type { PointsMessage, PointsTask } from "./points_messages.ts";
import { computePoints } from "../../cluster/experiments/points.ts";

/** Progress between two points is reported at most this often. */
const PROGRESS_EVERY_MS = 250;

const encoder = new TextEncoder();

function send(message: PointsMessage): void {
  let bytes = encoder.encode(JSON.stringify(message) + "\n");
  while (bytes.length > 0) bytes = bytes.subarray(Deno.stdout.writeSync(bytes));
}

/**
 * Reads the task from the standard input. `closed` is called when the input ends, which is the
 * signal to stop.
 */
async function readTask(closed: () => void): Promise<PointsTask> {
  const reader = Deno.stdin.readable.pipeThrough(
    new TextDecoderStream("utf-8", { ignoreBOM: true }),
  ).getReader();
  let text = "";
  while (!text.includes("\n")) {
    const { value, done } = await reader.read();
    if (done) throw new Error("the input must be an order: it ended");
    text += value;
  }
  reader.read().then(closed, closed);
  return JSON.parse(text);
}

async function main(): Promise<void> {
  // Ignore Ctrl-C, which a terminal sends to the whole process group. The dashboard ends this
  // process itself.
  Deno.addSignalListener("SIGINT", () => {});
  const stop = new AbortController();
  const { plan, done, workers } = await readTask(() => stop.abort());
  let unsent: RunProgress | null = null;
  setInterval(() => {
    if (unsent !== null) send({ progress: unsent });
    unsent = null;
  }, PROGRESS_EVERY_MS);
  let failure: string | null = null;
  try {
    await computePoints(preparePlan(plan), plan, {
      workers,
      done: new Set(done),
      signal: stop.signal,
      onPoint: (point) => send({ point }),
      onProgress: (progress) => unsent = progress,
    });
  } catch (error) {
    if (!(error instanceof PointFailure)) throw error;
    failure = error.message;
  }
  send({ ended: { failure } });
}

await main();
Deno.exit(0);
