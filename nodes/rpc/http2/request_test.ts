/**
 * Tests the HTTP/2 client against nghttp2, the server of `node:http2`, and against scripted
 * servers. `rpc_test.ts` tests it against `Deno.serve`.
 */
import { deepEqual, equal, match, ok } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createServer, type ServerHttp2Stream, type ServerOptions } from "node:http2";
import type { AddressInfo } from "node:net";
import { Flag, type Frame, FrameReader, FrameType, HEADER_BYTES, writeFrame } from "./frames.ts";
import type { HeaderMap } from "./hpack.ts";
import { Http2Request } from "./request.ts";

/** A test fails after this time, because a bug in flow control makes both sides wait for ever. */
const STUCK_MS = 60_000;

interface Outcome {
  status: number;
  headers: HeaderMap;
  body: Buffer;
  /** The message of the error that ended the request, or null if the response was complete. */
  error: string | null;
  isRefused: boolean;
}

/** Posts a body, and ends it at once, or with `untilGoAway` only when the server sends GOAWAY. */
function post(port: number, body: readonly Uint8Array[], untilGoAway = false): Promise<Outcome> {
  const pieces: Uint8Array[] = [];
  let response = { status: 0, headers: new Map() as HeaderMap };
  const url = new URL(`http://127.0.0.1:${port}/path`);
  const { promise, resolve, reject } = Promise.withResolvers<Outcome>();
  const request = new Http2Request(
    { url, ca: undefined, headers: new Map([["x-a", "b"]]) },
    {
      onOpen: () => send(),
      onWritten: () => {},
      onResponse: (status, headers) => response = { status, headers },
      onData: (data) => pieces.push(new Uint8Array(data)),
      onGoAway: () => request.endBody(),
      onEnd: (error, isRefused) => {
        const reason = error === null ? null : (error as Error).message;
        resolve({ ...response, body: Buffer.concat(pieces), error: reason, isRefused });
      },
    },
  );
  function send() {
    request.write(body);
    if (!untilGoAway) request.endBody();
  }
  const watchdog = setTimeout(() => {
    request.close();
    reject(new Error("the request is stuck"));
  }, STUCK_MS);
  return promise.finally(() => clearTimeout(watchdog));
}

async function postToNghttp2(
  onStream: (stream: ServerHttp2Stream, headers: Record<string, unknown>) => void,
  body: readonly Uint8Array[] = [],
  options: ServerOptions = {},
): Promise<Outcome> {
  const server = createServer(options).on("stream", (stream, headers) => {
    stream.on("error", () => {});
    onStream(stream, headers);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  try {
    return await post((server.address() as AddressInfo).port, body);
  } finally {
    await new Promise((resolve) => server.close(resolve));
  }
}

Deno.test("nghttp2 understands the headers, and its Huffman code is understood", async () => {
  const printable = Array.from({ length: 94 }, (_, i) => String.fromCharCode(33 + i)).join("");
  // This value is longer than a frame, and compressible, so that the server Huffman-codes it.
  const value = `${printable} ${"aeiost012".repeat(3_500)}`;
  const { status, headers, body, error } = await postToNghttp2((stream, given) => {
    stream.respond({ ":status": 409, "x-all": value, "content-type": "text/plain" });
    stream.end([":method", ":scheme", ":path", "x-a"].map((name) => given[name]).join());
  });
  deepEqual([status, `${body}`, error], [409, "POST,http,/path,b", null]);
  equal(headers.get("x-all"), value);
});

Deno.test("bodies that are larger than every window flow in both directions", async () => {
  const piece = Uint8Array.from({ length: 1_000_003 }, (_, i) => i % 251);
  const pieces = Array.from({ length: 20 }, (_, i) => piece.subarray(i));
  const { body, error } = await postToNghttp2((stream) => {
    stream.respond();
    stream.pipe(stream);
  }, pieces);
  equal(error, null);
  ok(body.equals(Buffer.concat(pieces)));
});

Deno.test("a server's small window is kept to", async () => {
  const sent = new Uint8Array(20_000).fill(1);
  const echo = (stream: ServerHttp2Stream) => {
    stream.respond();
    stream.pipe(stream);
  };
  const { body, error } = await postToNghttp2(echo, [sent], {
    settings: { initialWindowSize: 1_000 },
  });
  deepEqual([error, body.length], [null, sent.length]);
});

Deno.test("a server's small header table is kept to", async () => {
  for (const headerTableSize of [0, 100]) {
    const { status, error } = await postToNghttp2(
      (stream) => stream.respond({}, { endStream: true }),
      [],
      { settings: { headerTableSize } },
    );
    deepEqual([status, error], [200, null]);
  }
});

const PREFACE_BYTES = 24;
const frame = (type: number, flags: number, stream: number, hex = ""): Frame => (
  { type, flags, stream, payload: Uint8Array.fromHex(hex) }
);
const SETTINGS = frame(FrameType.settings, 0, 0);
const OK = frame(FrameType.headers, Flag.endHeaders, 1, "88");
const END = frame(FrameType.data, Flag.endStream, 1);

/**
 * Posts to a server that sends `first`, and then the frames that `answer` returns for each frame it
 * receives. Null from `answer` closes the connection.
 */
async function postToScript(
  first: readonly Frame[] | string,
  answer: (frame: Frame) => readonly Frame[] | null = () => [],
  body: readonly Uint8Array[] = [],
): Promise<Outcome> {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const outcome = post(listener.addr.port, body, true);
  const connection = await listener.accept();
  const writer = connection.writable.getWriter();
  const send = (frames: readonly Frame[]) => {
    for (const each of frames) {
      const bytes = new Uint8Array(HEADER_BYTES + each.payload.length);
      writeFrame(bytes, 0, each);
      writer.write(bytes).catch(() => {});
    }
  };
  if (typeof first === "string") await writer.write(Buffer.from(first));
  else send(first);
  const reader = new FrameReader((each) => {
    const frames = answer(each);
    if (frames === null) connection.closeWrite();
    else send(frames);
  });
  let skipped = 0;
  try {
    for await (const data of connection.readable) {
      reader.take(data.subarray(Math.max(0, PREFACE_BYTES - skipped)));
      skipped += data.length;
    }
  } catch (error) {
    // A reset is expected, because the client may close with bytes unread.
    if (!(error instanceof Deno.errors.ConnectionReset)) throw error;
  }
  return await outcome;
}

Deno.test("a request counts as refused only where the server certainly has not processed it", async () => {
  const after = async (frames: readonly Frame[] | null) => {
    const answer = ({ type }: Frame) => type === FrameType.headers ? frames : [];
    const { error, isRefused } = await postToScript([SETTINGS], answer);
    ok(error !== null);
    return isRefused;
  };
  equal(await after([frame(FrameType.resetStream, 0, 1, "00000007")]), true);
  equal(await after([frame(FrameType.goAway, 0, 0, "0000000000000000")]), true);
  equal(await after([frame(FrameType.resetStream, 0, 1, "00000008")]), false);
  equal(await after([frame(FrameType.resetStream, 0, 3, "00000007")]), false);
  equal(await after([frame(FrameType.goAway, 0, 0, "0000000100000002")]), false);
  equal(await after([OK, frame(FrameType.resetStream, 0, 1, "00000007")]), false);
  equal(await after([OK, frame(FrameType.goAway, 0, 0, "0000000000000000")]), false);
  equal(await after(null), false);
  equal((await postToScript([], () => null)).isRefused, true);
});

Deno.test("a server that shuts down gets its ping back and the end of the body, and can answer", async () => {
  const goAway = frame(FrameType.goAway, 0, 0, "7fffffff00000000");
  const { body, error } = await postToScript([SETTINGS], ({ type, flags, payload }) => {
    if (type === FrameType.headers) return [OK, frame(FrameType.ping, 0, 0, "0102030405060708")];
    if (type === FrameType.ping && flags === Flag.ack) {
      return [frame(FrameType.data, 0, 1, payload.toHex()), goAway];
    }
    return type === FrameType.data && flags === Flag.endStream ? [END] : [];
  });
  deepEqual([body.toHex(), error], ["0102030405060708", null]);
});

Deno.test("a body waits for the connection's window too, and goes on when a setting widens the stream's", async () => {
  const streamWindow = (bytes: number) =>
    frame(FrameType.settings, 0, 0, `0004${bytes.toString(16).padStart(8, "0")}`);
  const steps = [
    [streamWindow(100_000)],
    [frame(FrameType.windowUpdate, 0, 0, "7f000000")],
    [OK, END],
  ];
  const limits = [10, 65_535, 100_000];
  let bytes = 0;
  const received: number[] = [];
  let isAsked = false;
  await postToScript([streamWindow(10)], ({ type, payload }) => {
    if (type === FrameType.data) bytes += payload.length;
    if (type === FrameType.data && bytes >= (limits[received.length] ?? 0) && !isAsked) {
      // Send a ping: any data that the client sends beyond the limit arrives before its ack.
      isAsked = true;
      return [frame(FrameType.ping, 0, 0, "0100000000000000")];
    }
    if (type !== FrameType.ping || payload[0] !== 1) return [];
    isAsked = false;
    return steps[received.push(bytes) - 1] ?? [];
  }, [new Uint8Array(200_000)]);
  deepEqual(received, limits);
});

Deno.test("preliminary statuses, trailers and unknown frames are passed over", async () => {
  const { status, body, error } = await postToScript([
    SETTINGS,
    frame(FrameType.headers, Flag.endHeaders, 1, "0803313033"),
    frame(99, 0, 0, "ff"),
    OK,
    frame(FrameType.data, Flag.padded, 1, "01ab00"),
    frame(FrameType.headers, Flag.endHeaders | Flag.endStream, 1, "0001610162"),
  ]);
  deepEqual([status, body.toHex(), error], [200, "ab", null]);
});

Deno.test("what is not HTTP/2 ends the request with the reason", async () => {
  const cases: readonly (readonly [readonly Frame[] | string, RegExp])[] = [
    ["HTTP/1.1 400 Bad Request\r\n\r\n", /not valid HTTP\/2: a frame must have at most 16384/],
    [[OK], /does not begin with settings/],
    [[SETTINGS, END], /body comes before the headers/],
    [[SETTINGS, frame(FrameType.headers, Flag.endHeaders, 1, "90")], /has no status/],
    [[SETTINGS, frame(FrameType.headers, 0, 1, "88"), END], /out of order/],
    [[SETTINGS, frame(FrameType.continuation, 0, 1)], /out of order/],
    [[SETTINGS, frame(FrameType.windowUpdate, 0, 0, "01")], /too short/],
    [[
      SETTINGS,
      frame(FrameType.headers, 0, 1),
      ...Array.from({ length: 5 }, () => frame(FrameType.continuation, 0, 1, "88".repeat(16_000))),
    ], /headers must have at most 65536 bytes/],
  ];
  for (const [first, reason] of cases) match(`${(await postToScript(first)).error}`, reason);
});
