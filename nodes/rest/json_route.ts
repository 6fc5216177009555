/**
 * Serves the JSON routes of the contract in `lib/node_api/routes.ts`. Their handlers get a
 * validated body and return data, and the compiler checks both against the contract.
 *
 * Loading the schemas would add a quarter to the CPU time of a node's start, and 7 MB of memory. So
 * they are loaded at the first request that has a body, or by {@link preloadSchemas}.
 */
import { ConfigError } from "../../lib/dynamo/types/config.ts";
import { JSON_ROUTES, type NodeApi, type Shape } from "../../lib/node_api/routes.ts";
import type { SchemaName } from "../../lib/node_api/schemas.ts";
import {
  type JsonForm,
  JsonStructureError,
  screenedJson,
  SPARSE_JSON,
} from "../../lib/text/json_structure.ts";
import type { NodeService } from "../host/node_service.ts";
import { jsonAnswer } from "../http/json_answer.ts";
import { onDemand, SHORTAGE } from "../http/on_demand.ts";
import { problem, ProblemError } from "../http/problems.ts";
import { readBody } from "../http/request_body.ts";
import type { Route, RouteTable } from "./api_route.ts";
import type { QueryParameters, Target } from "../../lib/node_api/http/request_target.ts";

const BODY_BYTES_MAX = 65_536;

type Name = keyof NodeApi;
type BodyOf<R extends Name> = typeof JSON_ROUTES[R] extends { body: infer B extends SchemaName }
  ? Shape<B>
  : undefined;

/** What a handler returns: the data of a 200 answer, or an error `Response`. */
type Outcome<R extends Name> = NodeApi[R]["answer"] | Response;

interface JsonRoute<R extends Name> extends Pick<Route, "access" | "summary" | "description"> {
  readonly query?: NodeApi[R] extends { query: infer Q } ? QueryParameters<Required<Q>> : never;
  readonly body?: NodeApi[R] extends { body: infer B } ? BodyOptions<B> : never;
  /** A description of each status that the route can answer with, for the OpenAPI document. */
  readonly answers: { readonly 200: string; readonly [status: number]: string };
  /** True if the route answers 503 while the node is starting or stopping. */
  readonly needsReady?: boolean;
  readonly handle: (
    given: Target & { readonly request: Request; readonly body: BodyOf<R> },
  ) => Outcome<R> | Promise<Outcome<R>>;
}

interface BodyOptions<Body> {
  readonly example?: Body;
  readonly required?: boolean;
  readonly bytesMax?: number;
  readonly form?: JsonForm;
}

type AnyJsonRoute =
  & Omit<JsonRoute<Name>, "query" | "body">
  & Pick<Route, "query">
  & { readonly body?: BodyOptions<unknown> };

export type JsonRoutes = { readonly [R in Name]?: JsonRoute<R> };

const importParser = () => import("../../lib/node_api/parse_body.ts");
let preloaded: Awaited<ReturnType<typeof importParser>> | undefined;

/**
 * Loads the schemas in advance, for a node that an operator runs. A later load could fail, if an
 * upgrade has replaced the files or descriptors are scarce, and the node must still accept
 * membership changes, repairs and imports then.
 */
export async function preloadSchemas(): Promise<void> {
  preloaded = await importParser();
}

/** Returns a function that turns typed JSON routes into plain ones. The node listens on `host`. */
export function jsonServer(service: NodeService, host: string): (table: JsonRoutes) => RouteTable {
  const loadParser = onDemand(host, importParser);
  const serve = (name: Name, route: AnyJsonRoute): Route => {
    const schemas: { body?: SchemaName; answer: SchemaName } = JSON_ROUTES[name];
    const { body: schema, answer } = schemas;
    const { needsReady, body: options, ...described } = route;
    return {
      ...described,
      ...schema && { body: { ...options, schema } },
      answers: {
        ...schema && { 503: SHORTAGE },
        ...route.answers,
        200: { description: route.answers[200], schema: answer },
      },
      handle: async (request, target) => {
        const json = schema && await jsonOf(request, options);
        const parser = schema && (preloaded ?? await loadParser());
        // Check readiness after the last `await`: the node may begin to stop while a body arrives.
        const notReady = needsReady ? service.readiness.whyRefused("operations") : null;
        if (notReady !== null) return problem("not-ready", notReady);
        const body = schema && parser?.parseBody(schema, json);
        const outcome = await route.handle({ ...target, request, body: body as never });
        return outcome instanceof Response ? outcome : jsonAnswer(outcome);
      },
    };
  };
  return (table) =>
    Object.fromEntries(
      Object.entries(table).map(([name, route]) => [name, serve(name as Name, route as never)]),
    );
}

/**
 * Reads a request's JSON body, taking an empty one as `{}`. Throws {@link ConfigError} if it is too
 * large, too complex, cut short or not JSON. Throws {@link ProblemError} if it does not arrive in
 * time, or if the node is short of memory or stopping.
 */
async function jsonOf(
  request: Request,
  { bytesMax = BODY_BYTES_MAX, form = SPARSE_JSON }: BodyOptions<unknown> = {},
): Promise<unknown> {
  const body = await readBody(request, bytesMax);
  if (body.kind === "too-large") {
    throw new ConfigError(`the body must have at most ${bytesMax} bytes: it has more`);
  }
  if (body.kind === "broken") throw new ConfigError(body.detail);
  if (body.kind !== "read") throw new ProblemError(body.kind, body.detail, { definite: true });
  if (body.bytes.length === 0) return {};
  const text = new TextDecoder().decode(body.bytes);
  try {
    return JSON.parse(screenedJson(text, form));
  } catch (error) {
    if (error instanceof JsonStructureError) throw new ConfigError(`the body ${error.message}`);
    throw new ConfigError(`the body must be JSON: ${(error as Error).message}`);
  }
}
