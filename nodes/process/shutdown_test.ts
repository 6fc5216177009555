/** Tests the order of a stop's steps. `shutdown_long_test.ts` stops real processes. */
import { deepEqual, ok } from "node:assert/strict";
import { STOPPING_HEADER } from "../../lib/node_api/stopping.ts";
import { RunningRequests, Shutdown } from "./shutdown.ts";

/** Stops a node with a busy client. Returns an answer's headers around the listener's closing. */
async function stopOfBusyNode(stop) {
  const requests = new RunningRequests();
  const startedMs = performance.now();
  const seen = {};
  const answer = async () => [...(await requests.count(Promise.resolve(new Response()))).headers];
  const stopAccepting = () => seen.servedMs = performance.now() - startedMs;
  const port = {
    connections: 0,
    sendAway() {},
    async stopListening() {
      seen.listenedMs = performance.now() - startedMs;
      seen.whileListening = await answer();
    },
  };
  await stop(
    new Shutdown({
      service: { host: { requestsWaiting: 0 }, drain() {}, stopAccepting, close() {} },
      rest: { batches: { open: 0 }, lastClientMs: () => performance.now() },
      requests,
      listening: { port, close() {} },
      changes: { close() {} },
    }),
  );
  return { ...seen, afterwards: await answer() };
}

const STOPS = {
  prompt: (shutdown) => shutdown.announce().then(() => shutdown.stop("prompt")),
  planned: (shutdown) =>
    shutdown.drain(0).then(() => shutdown.announce()).then(() => shutdown.stop("planned")),
};

for (const [pace, stop] of Object.entries(STOPS)) {
  Deno.test(`a ${pace} stop makes no client connect as the listener closes`, async () => {
    const { whileListening, afterwards, listenedMs, servedMs } = await stopOfBusyNode(stop);
    deepEqual(whileListening, [["keep-alive", "timeout=3"], [STOPPING_HEADER, "true"]]);
    deepEqual(afterwards, [["connection", "close"], [STOPPING_HEADER, "true"]]);
    ok(listenedMs > 90, `the client had only ${listenedMs} ms to hear of the stop`);
    ok(servedMs > 90, `the node refused requests after ${servedMs} ms`);
  });
}
