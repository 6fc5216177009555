/**
 * Follows a cluster's event stream, and reconnects automatically. The server may have stopped, or
 * may have been restarted with or without the cluster.
 */
import { LIVE_EVENTS, type LiveMessage } from "../../contract/api.ts";
import type { ClusterApi } from "./cluster_api.ts";
import type { ClusterModel } from "./cluster_model.ts";

const RETRY_MS = 1_000;

/** The part of `EventSource` that this file uses, so that tests can pass a fake. */
export interface EventStream {
  onopen: ((event: Event) => void) | null;
  onerror: ((event: Event) => void) | null;
  addEventListener(event: string, listener: (message: MessageEvent<string>) => void): void;
  close(): void;
}

/**
 * Feeds the cluster's events into the model. Returns a function that closes the stream, and leaves
 * the model "connecting" until the next call.
 */
export function followCluster(
  model: ClusterModel,
  api: ClusterApi,
  open: (url: string) => EventStream = (url) => new EventSource(url),
  retryMs = RETRY_MS,
): () => void {
  let stream: EventStream | null = null;
  let retry: ReturnType<typeof setTimeout> | undefined;
  let isOver = false;
  let isFirstTry = true;

  const end = () => {
    isOver = true;
    clearTimeout(retry);
    stream?.close();
    if (model.canAct.peek()) model.disconnected("connecting");
  };
  const connect = () => {
    const opened = open(api.eventsUrl);
    stream = opened;
    opened.onopen = () => void model.connected();
    opened.onerror = () => {
      // An `EventSource` gives up for good once a server refuses it, so this code retries by
      // itself.
      opened.close();
      if (isOver) return;
      // If the first try after the page was hidden fails, the cluster may just be deleted. So ask
      // at once, before reporting that the dashboard is lost.
      if (isFirstTry && model.connection.peek() === "connecting") return void tryAgain();
      // A cluster that has ended stays "gone", whether it was deleted or its dashboard is shutting
      // down.
      if (model.connection.peek() !== "gone") model.disconnected();
      retry = setTimeout(tryAgain, retryMs);
    };
    for (const event of LIVE_EVENTS) {
      opened.addEventListener(event, (message) => {
        model.apply({ event, data: JSON.parse(message.data) } as LiveMessage);
      });
    }
  };
  /**
   * Fetches the cluster, and reconnects if it exists. An `EventSource` alone does not say why it
   * was refused.
   */
  const tryAgain = async () => {
    isFirstTry = false;
    const answer = await api.cluster();
    if (isOver) return;
    if (answer.ok) return connect();
    if (answer.problem.status === 404) model.connection.value = "gone";
    else model.disconnected();
    retry = setTimeout(tryAgain, retryMs);
  };

  connect();
  return end;
}
