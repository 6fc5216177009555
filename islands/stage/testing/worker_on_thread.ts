import { serve } from "../../../lib/worker_calls.ts";

/** Returns a fake `Worker` that serves `api` in this thread. */
export function workerOnThread(api: object): Worker {
  const worker = new EventTarget();
  const scope = new EventTarget();
  const postTo = (target: EventTarget) => (data: unknown) =>
    queueMicrotask(() => target.dispatchEvent(new MessageEvent("message", { data })));
  serve(api, Object.assign(scope, { postMessage: postTo(worker) }));
  return Object.assign(worker, { postMessage: postTo(scope), terminate: () => {} }) as Worker;
}
