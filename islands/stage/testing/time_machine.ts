import type { FromWorker, ToWorker } from "../../time_machine/protocol.ts";
import { type TimelineScope, TimelineServer } from "../../time_machine/server.ts";
import { type TimelinePort, TimeMachine } from "../../time_machine/time_machine.ts";
import { CartStage } from "../cart_stage.ts";
import { readPlot } from "../plot.ts";

/** A time machine whose worker runs in this thread, and what it takes to wait for it. */
export function timeMachine() {
  const port: TimelinePort = {
    onmessage: null,
    postMessage: (data: ToWorker) =>
      queueMicrotask(() => scope.onmessage?.({ data } as MessageEvent<ToWorker>)),
  };
  const scope: TimelineScope = {
    onmessage: null,
    postMessage: (data: FromWorker) =>
      queueMicrotask(() => port.onmessage?.({ data } as MessageEvent<FromWorker>)),
  };
  new TimelineServer(scope);
  const machine = new TimeMachine(port);
  const settled = async () => {
    do await new Promise((resolve) => setTimeout(resolve, 1)); while (
      machine.progress.value !== null
    );
    await new Promise((resolve) => setTimeout(resolve, 1));
  };
  return { machine, settled };
}

/** The front page at that address, without a browser. With `isStill`, as with reduced motion. */
export async function staged(query = "", isStill = true) {
  const { machine, settled } = timeMachine();
  const stage = new CartStage(machine, isStill);
  stage.show(readPlot(query));
  await settled();
  return { stage, machine, settled };
}
