/** A stock HTTP/2 client on one connection, for tests of a node that stops. */
import http2 from "node:http2";

export class Http2Client implements Disposable {
  private readonly session: http2.ClientHttp2Session;
  hasGoAway = false;

  constructor(url: string) {
    this.session = http2.connect(url).on("error", () => {})
      .on("goaway", () => this.hasGoAway = true);
  }

  /** Sends a put, and resolves with its status, or with 0 if it gets no answer. */
  put(key: string): Promise<number> {
    return this.beginPut(key)();
  }

  /** Sends a part of a put. The returned function sends the rest, and resolves like `put`. */
  beginPut(key: string): () => Promise<number> {
    const stream = this.session.request({ ":method": "PUT", ":path": `/kv/${key}` });
    const status = new Promise<number>((resolve) =>
      stream.on("response", (head) => resolve(Number(head[":status"])))
        .on("error", () => resolve(0)).on("close", () => resolve(0))
    );
    stream.resume().write("a");
    return () => {
      stream.end("b");
      return status;
    };
  }

  [Symbol.dispose](): void {
    this.session.destroy();
  }
}
