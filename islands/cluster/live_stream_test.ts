import assert from "node:assert/strict";
import { clusterDetail } from "../../tests/dashboard/page_examples.ts";
import type { ClusterDetail, LiveMessage } from "../../contract/api.ts";
import { ClusterApi } from "./cluster_api.ts";
import { ClusterModel } from "./cluster_model.ts";
import { KeysModel } from "./keys/keys_model.ts";
import { type EventStream, followCluster } from "./live_stream.ts";
import { LoadModel } from "./load/load_model.ts";

class FakeStream implements EventStream {
  onopen: EventStream["onopen"] = null;
  onerror: EventStream["onerror"] = null;
  isClosed = false;
  readonly #listeners = new Map<string, (message: MessageEvent<string>) => void>();

  addEventListener(event: string, listener: (message: MessageEvent<string>) => void): void {
    this.#listeners.set(event, listener);
  }

  close(): void {
    this.isClosed = true;
  }

  open(): void {
    this.onopen?.(new Event("open"));
  }

  break(): void {
    this.onerror?.(new Event("error"));
  }

  send({ event, data }: LiveMessage): void {
    this.#listeners.get(event)?.(new MessageEvent(event, { data: JSON.stringify(data) }));
  }
}

/** Returns a page that follows a cluster on a fake server, which the test can stop and start. */
function pageOf() {
  const server = { isUp: true, cluster: clusterDetail() as ClusterDetail | null };
  const streams: FakeStream[] = [];
  const opened: ((stream: FakeStream) => void)[] = [];
  const asked: (() => void)[] = [];
  const api = new ClusterApi("a", (url) => {
    asked.shift()?.();
    if (!server.isUp) return Promise.reject(new TypeError("refused"));
    if (url.endsWith("/load")) return Promise.resolve(Response.json({ runs: [] }));
    const answer = server.cluster === null
      ? Response.json({ title: "Not found", status: 404 }, { status: 404 })
      : Response.json(server.cluster);
    return Promise.resolve(answer);
  });
  const keys = new KeysModel(api, { key: "k", outcome: null }, { r: 2, w: 2 });
  const model = new ClusterModel(clusterDetail(), api, new LoadModel(api, []), keys);
  const open = () => {
    const stream = new FakeStream();
    streams.push(stream);
    opened.shift()?.(stream);
    return stream;
  };
  const next = <T>(list: ((value: T) => void)[]) => new Promise<T>((resolve) => list.push(resolve));
  return {
    server,
    model,
    streams,
    end: followCluster(model, api, open, 0),
    follow: () => followCluster(model, api, open, 0),
    nextStream: () => next(opened),
    nextRequest: () => next(asked as ((value: unknown) => void)[]),
  };
}

Deno.test("while the server is gone nothing can be done; afterwards the page goes on", async () => {
  const { server, model, streams, end, nextStream, nextRequest } = pageOf();
  streams[0]?.open();
  assert.equal(model.connection.value, "live");
  assert.equal(model.canAct.value, true);

  server.isUp = false;
  const asked = nextRequest();
  streams[0]?.break();
  assert.equal(model.connection.value, "lost");
  assert.equal(model.canAct.value, false);
  assert.ok(model.lostAt.value !== null);
  assert.equal(streams[0]?.isClosed, true);
  await asked;

  server.isUp = true;
  const again = await nextStream();
  again.open();
  again.send({ event: "cluster", data: clusterDetail() });
  assert.equal(model.connection.value, "live");
  assert.equal(model.lostAt.value, null);
  assert.equal(model.isRenewed.value, false);
  end();
  assert.equal(again.isClosed, true);
});

Deno.test("a page that was hidden is not live until its stream is open, and knows of its gap", () => {
  const { model, streams, end, follow } = pageOf();
  streams[0]?.open();
  end();
  const endAgain = follow();
  assert.equal(model.connection.value, "connecting");
  assert.equal(model.canAct.value, true, "a field that is disabled would lose the focus");
  model.lostAt.value = Date.now() - 60_000;
  streams[1]?.open();
  assert.equal(model.connection.value, "live");
  assert.ok(model.feed.missedMs.value >= 60_000);
  assert.equal(model.keys.isOutdated.value, true, "copies may have moved meanwhile");
  endAgain();
});

Deno.test("a cluster that was deleted while its page was hidden is gone, not lost", async () => {
  const { server, model, streams, end, follow, nextRequest } = pageOf();
  streams[0]?.open();
  end();
  server.cluster = null;
  const endAgain = follow();
  streams[1]?.break();
  assert.equal(model.connection.value, "connecting");
  await nextRequest();
  assert.equal(model.connection.value, "gone");
  endAgain();
  assert.equal(model.connection.value, "gone");
});

Deno.test("a server that was started again has no such cluster, or a new one of the same name", async () => {
  const { server, model, streams, end, nextStream, nextRequest } = pageOf();
  streams[0]?.open();
  model.keys.held.value = { key: "k", context: "old", seen: null };
  // A dashboard that shuts down sends "ended", and then stops answering.
  streams[0]?.send({ event: "ended", data: {} });
  assert.equal(model.connection.value, "gone");
  server.cluster = null;
  const asked = nextRequest();
  streams[0]?.break();
  await asked;
  await nextRequest();
  assert.equal(model.connection.value, "gone");

  server.cluster = clusterDetail({ startedAt: "2026-02-02T00:00:00.000Z" });
  const again = await nextStream();
  again.open();
  again.send({ event: "cluster", data: server.cluster });
  assert.equal(model.connection.value, "live");
  assert.equal(model.isRenewed.value, true);
  assert.equal(
    model.keys.held.value,
    null,
    "a context of the old cluster means nothing to the new one",
  );
  end();
});
