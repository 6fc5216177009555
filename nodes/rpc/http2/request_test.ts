/**
 * Tests the HTTP/2 client against nghttp2, the server of `node:http2`, and against scripted
 * servers. `rpc_test.ts` tests it against `Deno.serve`.
 */
import { deepEqual, equal, match, ok } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createServer, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import {
  Flag,
  type Frame,
  FrameReader,
  FrameType,
  HEADER_BYTES,
  writeFrame,
} from "../../../cli/bench/http2/frames.ts";
import { type HeaderMap, Http2Request, isWrongServer } from "./request.ts";

/** A test fails after this time, because a bug in flow control makes both sides wait for ever. */
const STUCK_MS = 60_000;

interface Outcome {
  status: number;
  headers: HeaderMap;
  body: Buffer;
  /** The message of the error that ended the request, or null if the response was complete. */
  error: string | null;
  isRefused: boolean;
  isWrong: boolean;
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
      onDrain: () => {},
      onResponse: (status, headers) => response = { status, headers },
      onData: (data) => pieces.push(new Uint8Array(data)),
      onGoAway: () => request.endBody(),
      onEnd: (error, isRefused) => {
        const reason = error === null ? null : (error as Error).message;
        resolve({
          ...response,
          body: Buffer.concat(pieces),
          error: reason,
          isRefused,
          isWrong: isWrongServer(error),
        });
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
): Promise<Outcome> {
  const server = createServer().on("stream", (stream, headers) => {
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

Deno.test("the headers arrive in both directions", async () => {
  const { status, headers, body, error } = await postToNghttp2((stream, given) => {
    stream.respond({ ":status": 409, "x-c": "d" });
    stream.end([":method", ":scheme", ":path", "x-a"].map((name) => given[name]).join());
  });
  deepEqual([status, headers.get("x-c"), `${body}`, error], [409, "d", "POST,http,/path,b", null]);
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
): Promise<Outcome> {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const outcome = post(listener.addr.port, [], true);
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

Deno.test("a response that is cut off is not complete", async () => {
  const begun = [
    OK,
    frame(FrameType.data, 0, 1, "ab"),
    frame(FrameType.ping, 0, 0, "00".repeat(8)),
  ];
  for (const cut of [null, [frame(FrameType.resetStream, 0, 1, "00000008")]]) {
    const { body, error, isRefused } = await postToScript([SETTINGS], ({ type }) => {
      if (type === FrameType.headers) return begun;
      return type === FrameType.ping ? cut : [];
    });
    deepEqual([body.toHex(), error !== null, isRefused], ["ab", true, false]);
  }
});

Deno.test("what is not HTTP/2 ends the request with the reason", async () => {
  for (const first of ["HTTP/1.1 400 Bad Request\r\n\r\n", [OK]]) {
    const { error, isRefused, isWrong } = await postToScript(first);
    match(`${error}`, /not valid HTTP\/2/);
    deepEqual([isRefused, isWrong], [true, true]);
  }
});
