/**
 * Answers HEAD like GET, with the body's length but without the body (RFC 9110, section 9.3.2).
 * Handlers get the original HEAD request, because copying it as a GET would make Deno print a
 * warning about `request.signal`.
 */
import type { MiddlewareHandler } from "hono";

/** Converts the response to a GET into the response to a HEAD. */
export async function headOf(got: Response): Promise<Response> {
  const { status, body } = got;
  const headers = new Headers(got.headers);
  if (body !== null) headers.set("content-length", `${(await got.arrayBuffer()).byteLength}`);
  return new Response(null, { status, headers });
}

/**
 * Serves a request with a Hono app. Hono removes the body from an answer to HEAD, and Deno then
 * sends a length of 0. That is wrong for an event stream, which has no length. So its answer gets
 * an empty stream as a body, which is never sent.
 */
export async function serveApp(
  app: { fetch(request: Request): Response | Promise<Response> },
  request: Request,
): Promise<Response> {
  const response = await app.fetch(request);
  if (request.method !== "HEAD" || !isEventStream(response)) return response;
  const { status, headers } = response;
  return new Response(ReadableStream.from([]), { status, headers });
}

function isEventStream({ headers }: Response): boolean {
  return headers.get("content-type")?.startsWith("text/event-stream") === true;
}

/** Middleware that sets Content-Length for HEAD, where Hono only drops the body. Use it first. */
export const measureHead: MiddlewareHandler = async (c, next) => {
  await next();
  if (c.req.method !== "HEAD") return;
  if (isEventStream(c.res)) {
    // An event stream never ends, so it has no length to measure.
    await c.res.body?.cancel();
    return;
  }
  const head = await headOf(c.res);
  // Without this line, Hono would merge the headers of the earlier response into the new one.
  c.res = undefined;
  c.res = head;
};
