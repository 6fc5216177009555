/** `POST /kv`: many gets, puts and deletes in one request. */
import { Buffer } from "node:buffer";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import { BATCH_BYTES_MAX, BATCH_LINES_MAX, BATCH_TYPE } from "../../lib/node_api/batch_limits.ts";
import { type HttpAnswer, problemAnswer, responseOf } from "../../lib/node_api/http/answers.ts";
import {
  answerLine,
  BATCH_TOO_LARGE,
  type Line,
  refusalOfBatch,
  splitLines,
} from "../../lib/node_api/http/batch_lines.ts";
import {
  type BatchLimiter,
  BatchRun,
  type LineServer,
} from "../../lib/node_api/http/batch_runs.ts";
import { keyQueries } from "../../lib/node_api/http/key_requests.ts";
import { decodedValue } from "../codec/decoded_values.ts";
import type { NodeService } from "../host/node_service.ts";
import { readBody } from "../http/request_body.ts";
import type { RouteTable } from "./api_route.ts";
import { type KvHandlers, unreadAnswer } from "./kv.ts";

export interface BatchOptions {
  readonly batches: BatchLimiter;
  /** Turns an error that a line's call has thrown into the answer for that line. */
  readonly failureOf: (error: unknown, isRead: boolean) => HttpAnswer;
}

/** A batch is ended if its caller reads no answers for this long, because it holds memory. */
const STALL_MS = 60_000;
const STALLED = problemAnswer(
  "too-slow",
  `the answers were not read for ${STALL_MS} ms, so the batch has ended. ` +
    "A write without an answer may have been made",
  { title: "The answers were not read in time", definite: false },
);
const STALLED_LINE = Buffer.from(answerLine(null, STALLED));
/** The largest chunk to send. Long lines are split, so that a slow reader still shows progress. */
const CHUNK_BYTES_MAX = 262_144;
const EXAMPLE = '{"id":1,"method":"put","key":"greeting","value":"hello"}\n' +
  '{"id":2,"method":"get","key":"cart"}\n';

export function batchRoutes(
  service: NodeService,
  kv: KvHandlers,
  options: BatchOptions,
): RouteTable {
  const { batches } = options;
  const server = lineServer(service, kv, options);
  return {
    "POST /kv": {
      access: "clients",
      summary: "Make many calls",
      description:
        "Each line is a JSON object with an `id`, a `method` (get, put or delete) and a `key`. It may " +
        "have `value` or `valueBase64`, `contentType`, `context` and the parameters of /kv/{key}, and " +
        "means the same as that request. Nothing is atomic or ordered, and a bad line fails alone.",
      body: { type: BATCH_TYPE, schema: "Text", required: true, example: EXAMPLE },
      answers: {
        200: {
          description:
            "A line for each call, as soon as it is done: its `id` and its own `status`, " +
            "with `context`, `siblings` or its problem's fields. A line that cannot be read is " +
            "answered with `id: null` and its number as `line`. U+0085, U+2028 and U+2029 are " +
            "escaped, so any reader of lines can split the answer",
          type: BATCH_TYPE,
          schema: "Text",
        },
        400:
          "The request has a parameter, a context or a condition, the body ended too early, or " +
          "its first line opens a JSON array that it does not close. Nothing was done",
        413: `More than ${BATCH_LINES_MAX} lines or ${BATCH_BYTES_MAX} bytes. Nothing was done`,
        415: `The Content-Type is not ${BATCH_TYPE}, or the body has a Content-Encoding`,
        503: "The node is not ready, or has too many batches. Nothing was done",
      },
      handle: async (request, target) => {
        const refusal = refusalOfBatch(request, target);
        if (refusal !== null) return responseOf(refusal);
        const body = await readBody(request, BATCH_BYTES_MAX);
        if (body.kind !== "read") return responseOf(unreadAnswer(body, BATCH_TOO_LARGE));
        const lines = splitLines(body.bytes);
        if ("status" in lines) return responseOf(lines);
        const overloaded = batches.refusalOf(lines);
        if (overloaded === null) return await respond(new BatchRun(batches, lines, server));
        service.meter.load.offered += lines.length;
        return responseOf(overloaded);
      },
    },
  };
}

/**
 * Returns the server for the lines of batches. It repeats for each line the checks and counting
 * that `rest.ts` does for a request, because the node's state may change between two lines.
 */
function lineServer(service: NodeService, kv: KvHandlers, { failureOf }: BatchOptions): LineServer {
  const { config, gate, meter, store } = service;
  const answerTo = async ({ method, call }: Line): Promise<HttpAnswer> => {
    if ("status" in call) return call;
    const notReady = service.readiness.whyRefused("keys");
    if (notReady !== null) return problemAnswer("not-ready", notReady);
    try {
      const answer = await kv.line(call);
      if (method !== "get" || gate.whyClosed === null) return answer;
      return problemAnswer("not-ready", gate.whyClosed);
    } catch (error) {
      return failureOf(error, method === "get");
    }
  };
  const serve: LineServer["serve"] = (line, end) => {
    const isCounted = service.readiness.whyRefused("exports") === null;
    answerTo(line).then((answer) => {
      if (isCounted) meter.responded(line.method.toUpperCase(), answer.status);
      end(answer);
    });
  };
  const storedBytesOf = (key: string): number => store.sizeOf(key, positionOf(key));
  const { requestBytesMax } = config;
  return {
    queries: keyQueries(config),
    decoded: decodedValue,
    requestBytesMax,
    storedBytesOf,
    serve,
  };
}

/**
 * Starts a batch, and responds with its first answers. If those are all, the response has a plain
 * body, which is cheaper than a stream. The lines of a short batch often finish together.
 */
async function respond(run: BatchRun): Promise<Response> {
  run.advance();
  const first = run.isDone ? "" : await nextAnswers(run);
  const headers = { "content-type": BATCH_TYPE };
  if (run.isDone) {
    run.close();
    return new Response(first, { headers });
  }
  const response = new Response(streamOf(run, first), { headers });
  // Without this header, nginx would hold the answers back until its buffer is full.
  response.headers.append("x-accel-buffering", "no");
  return response;
}

/** Waits for the next answer, and returns it with all others that finish in the same turn. */
function nextAnswers(run: BatchRun): Promise<string> {
  return new Promise((resolve) => {
    run.onAnswer = () => {
      run.onAnswer = () => {};
      setImmediate(() => resolve(run.take()));
    };
    if (run.hasAnswers) run.onAnswer();
  });
}

/** Streams a batch's answers. The stream has no queue, so the caller's reading sets the pace. */
function streamOf(run: BatchRun, first: string): ReadableStream<Uint8Array> {
  let unsent = Buffer.from(first);
  let stall: ReturnType<typeof setTimeout> | undefined;
  const close = (): void => {
    clearTimeout(stall);
    run.close();
  };
  const end = (controller: ReadableStreamDefaultController, last: Uint8Array): void => {
    close();
    controller.enqueue(last);
    controller.close();
  };
  const send = (controller: ReadableStreamDefaultController): void => {
    const chunk = unsent.subarray(0, CHUNK_BYTES_MAX);
    unsent = unsent.subarray(chunk.length);
    if (unsent.length === 0 && run.isDone) return end(controller, chunk);
    // Start the timer before `enqueue`, which may call `pull`, and so clear the timer, at once.
    stall = setTimeout(() => end(controller, Buffer.concat([unsent, STALLED_LINE])), STALL_MS);
    controller.enqueue(chunk);
  };
  return new ReadableStream(
    {
      start: send,
      async pull(controller) {
        clearTimeout(stall);
        if (unsent.length === 0) unsent = Buffer.from(await nextAnswers(run));
        // `unsent` is still empty if the caller has disconnected in the meantime.
        if (unsent.length > 0) send(controller);
      },
      cancel: close,
    },
    { highWaterMark: 0 },
  );
}
