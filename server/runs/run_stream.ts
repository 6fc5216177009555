/**
 * The progress of a run as a stream of server-sent events: `run` with the whole run after each change.
 * The stream ends when the run does.
 */
import { jsonLine } from "../../lib/text/json_text.ts";
import type { RunView } from "../../contract/run_api.ts";
import type { Runs } from "./runs.ts";

/** If more events than this are queued for a slow reader, updates of progress are skipped. */
const WAITING_MAX = 16;

export function runStream(runs: Runs, id: string): ReadableStream<Uint8Array> {
  const encoder = new TextEncoder();
  let unsubscribe = () => {};
  return new ReadableStream<Uint8Array>({
    start(controller) {
      const send = (run: RunView) => {
        const isOpen = run.state === "queued" || run.state === "running";
        if (isOpen && (controller.desiredSize ?? 0) < 0) return;
        controller.enqueue(encoder.encode(`event: run\ndata: ${jsonLine(run)}\n\n`));
        if (isOpen) return;
        unsubscribe();
        controller.close();
      };
      const now = runs.find(id);
      // Subscribe before the first send, because sending an ended run unsubscribes and closes the
      // stream.
      unsubscribe = runs.subscribe(id, send);
      send(now);
    },
    cancel() {
      unsubscribe();
    },
  }, new CountQueuingStrategy({ highWaterMark: WAITING_MAX }));
}
