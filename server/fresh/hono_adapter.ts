/**
 * Serves the files below `routes/` with Hono as Fresh would. A file's path is its URL.
 * `_middleware` runs for everything below its folder, `_app` is the HTML document around every
 * page, and `_error` responds to errors, unknown URLs and methods that a route does not have. An
 * error passes through the middlewares as an exception, so they never see the response of `_error`.
 */
import { type Context as HonoContext, Hono } from "hono";
import { renderToString } from "preact-render-to-string";
import { allowOf } from "../../lib/node_api/http/allow.ts";
import { measureHead, serveApp } from "../../nodes/http/head.ts";
import {
  type Context,
  type HandlerByMethod,
  type HandlerFn,
  HttpError,
  METHODS,
  type Middleware,
  page,
  type PageResponse,
  type RouteModule,
} from "./fresh.ts";
import { WrongMethodError } from "./methods.ts";
import { byPath, patternOf, specialNameOf } from "./route_paths.ts";

interface Env<State> {
  readonly Variables: { state: State };
}

interface AppOptions<State> {
  /** Files by their path in `routes/`, such as `./clusters/[id].tsx`. */
  readonly routes: Readonly<Record<string, RouteModule<State>>>;
  /** Makes the state of a new request. */
  readonly newState: () => State;
}

export type RequestHandler = (request: Request) => Response | Promise<Response>;

export function requestHandler<State>({ routes, newState }: AppOptions<State>): RequestHandler {
  const app = new Hono<Env<State>>();
  app.use(measureHead);
  app.use(async (c, next) => {
    c.set("state", newState());
    await next();
  });
  const files = Object.keys(routes).toSorted(byPath);
  requireSupported(files);
  const appModule = routes[APP] as RouteModule<State>;
  const errorModule = routes[ERROR] as RouteModule<State>;
  const middlewaresOf = (file: string) =>
    files.filter((each) => specialNameOf(each) === "_middleware")
      .filter((each) => file.startsWith(each.replace(/_middleware\.tsx?$/, "")))
      .toSorted((a, b) => a.length - b.length)
      .flatMap((each) => routes[each]?.handler as readonly Middleware<State>[]);
  for (const file of files.filter((each) => specialNameOf(each) === null)) {
    const module = routes[file] as RouteModule<State>;
    const handle = handlerOf(module);
    const chain = [
      ...middlewaresOf(file),
      (ctx) => respond(handle, ctx, module, appModule),
    ] satisfies Middleware<State>[];
    app.all(patternOf(file), (c) => run(chain, contextOf(c)));
  }
  app.all("*", (c) => run(middlewaresOf("./"), contextOf(c)));
  const onError = errorModule.handler as HandlerFn<unknown, State>;
  app.onError((error, c) => respond(onError, contextOf(c, error), errorModule, appModule));
  return (request) => serveApp(app, request);
}

const APP = "./_app.tsx";
const ERROR = "./_error.tsx";

/**
 * Throws if `_app` or `_error` is missing, or if there is a special file that Fresh supports and
 * this adapter would ignore.
 */
function requireSupported(files: readonly string[]): void {
  for (const file of [APP, ERROR]) {
    if (!files.includes(file)) throw new TypeError(`routes must have ${file}`);
  }
  const others = files.filter((file) => {
    const name = specialNameOf(file);
    return name !== null && name !== "_middleware" && file !== APP && file !== ERROR;
  });
  if (others.length > 0) {
    throw new TypeError(
      `special files must be ${APP}, ${ERROR} or _middleware.ts: found ${others.join(", ")}`,
    );
  }
}

/**
 * Combines a route's handlers into one for all methods. As in Fresh, a route with a page always has
 * GET.
 */
function handlerOf<State>(
  { handler, default: component }: RouteModule<State>,
): HandlerFn<unknown, State> {
  if (typeof handler === "function") return handler;
  const byMethod: HandlerByMethod<unknown, State> = {
    ...component && { GET: () => page({}) },
    ...handler,
  };
  const methods = METHODS.filter((method) => method in byMethod);
  return (ctx) => {
    const asked = ctx.req.method === "HEAD" ? "GET" : ctx.req.method;
    const method = methods.find((each) => each === asked);
    const handle = method && byMethod[method];
    if (handle === undefined) throw new WrongMethodError(ctx.req.method, allowOf(methods));
    return handle(ctx);
  };
}

function contextOf<State>(c: HonoContext<Env<State>>, error: unknown = null): Context<State> {
  return {
    req: c.req.raw,
    url: new URL(c.req.url),
    params: c.req.param(),
    state: c.get("state"),
    error,
    next: () => Promise.reject(new HttpError(404)),
    redirect: (path, status = 302) => new Response(null, { status, headers: { location: path } }),
  };
}

/** Runs the first middleware. Its `next` runs the others, and after the last one throws a 404. */
async function run<State>(
  [first, ...others]: readonly Middleware<State>[],
  ctx: Context<State>,
): Promise<Response> {
  return await (first === undefined ? ctx.next() : first({ ...ctx, next: () => run(others, ctx) }));
}

async function respond<State>(
  handle: HandlerFn<unknown, State>,
  ctx: Context<State>,
  module: RouteModule<State>,
  appModule: RouteModule<State>,
): Promise<Response> {
  const result = await handle(ctx);
  return result instanceof Response ? result : await render(result, ctx, module, appModule);
}

async function render<State>(
  { data, status = 200, headers }: PageResponse<unknown>,
  { req, url, params, state, error }: Context<State>,
  module: RouteModule<State>,
  appModule: RouteModule<State>,
): Promise<Response> {
  if (module.default === undefined || appModule.default === undefined) {
    throw new TypeError(
      `Cannot render ${url.pathname}: its route and _app.tsx must both have a default export`,
    );
  }
  const props = { req, url, params, state, error, data, Component: () => null };
  const body = await module.default(props);
  const document = await appModule.default({ ...props, Component: () => body });
  return new Response(`<!doctype html>${renderToString(document)}`, {
    status,
    headers: { ...headers, "content-type": "text/html; charset=utf-8" },
  });
}
