import { preparePlan } from "../../lib/experiments/prepare.ts";
import { servePoints } from "../../lib/experiments/workers.ts";
import { serve } from "../../lib/worker_calls.ts";

/** Two ends of a worker that runs in this thread. */
export function channel() {
  const port = {
    onmessage: null as ((event: MessageEvent) => void) | null,
    onerror: null,
    postMessage: (data: unknown) => queueMicrotask(() => scope.onmessage?.({ data } as never)),
    terminate: () => {},
  };
  const scope = {
    onmessage: null as ((event: MessageEvent) => void) | null,
    postMessage: (data: unknown) => queueMicrotask(() => port.onmessage?.({ data } as never)),
  };
  return { port, scope };
}

export function pointsWorker() {
  return workerWith(preparePlan);
}

export function workerWith(prepare) {
  const points = channel();
  servePoints(points.scope, prepare);
  return points.port as unknown as Worker;
}

/** A worker that serves `api` in this thread. */
export function workerOnThread(api: object): Worker {
  const [worker, scope] = [new EventTarget(), new EventTarget()];
  const postTo = (target: EventTarget) => (data: unknown) =>
    queueMicrotask(() => target.dispatchEvent(new MessageEvent("message", { data })));
  serve(api, Object.assign(scope, { postMessage: postTo(worker) }));
  return Object.assign(worker, { postMessage: postTo(scope), terminate: () => {} }) as Worker;
}
