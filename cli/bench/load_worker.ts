/** A Web Worker that runs each load it is sent (`load.ts`), and replies with one message. */
import { type BenchLoad, type LoadOutcome, runBenchLoad } from "./load.ts";

/** The worker's reply: the outcome of the load, or the error that ended it. */
export type LoadMessage = { readonly outcome: LoadOutcome } | { readonly error: string };

interface Scope {
  onmessage: ((event: MessageEvent<BenchLoad>) => void) | null;
  postMessage(message: LoadMessage): void;
}

const scope = self as unknown as Scope;
scope.onmessage = ({ data }) => {
  runBenchLoad(data).then(
    (outcome) => scope.postMessage({ outcome }),
    (error) => scope.postMessage({ error: String(error) }),
  );
};
