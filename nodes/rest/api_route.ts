/**
 * A route of a node's REST API as data: who may use it, its parameters and body, its answers, and
 * its handler. `rest.ts` serves the table of routes, and `openapi.ts` describes it.
 *
 * Routes refer to their schemas by name, so that a node can start without loading them. Most routes
 * are written in the typed form of `json_route.ts`, which converts them to this one.
 */
import type { SchemaName } from "../../lib/node_api/schemas.ts";
import type { QueryParameters, Target } from "../../lib/node_api/http/request_target.ts";

/** A route's handler. It may answer synchronously, which saves the cost of an `await`. */
export type Handler = (request: Request, target: Target) => Response | Promise<Response>;

export interface Content {
  readonly schema: SchemaName;
  /** The media type of the body. Default: JSON. */
  readonly type?: string;
  readonly example?: unknown;
}

/**
 * Documents one status of a route. A plain string means a problem document if the status is an
 * error, and an empty body otherwise.
 */
export type DocumentedAnswer = string | AnswerWithBody;

interface AnswerWithBody extends Content {
  readonly description: string;
  /** A description of each header of the answer, by the header's name. */
  readonly headers?: Readonly<Record<string, string>>;
}

export interface Route {
  /**
   * Who may call the route:
   *
   * - `open`: anybody.
   * - `clients`: callers with the clients' token, if the node was started with one. Listings and
   *   `/events` accept the cluster's secret too.
   * - `secret`: callers with the cluster's secret.
   */
  readonly access: "open" | "clients" | "secret";
  readonly summary: string;
  readonly description?: string;
  readonly query?: QueryParameters<Record<string, unknown>>;
  /** A description of each request header that the route reads, by the header's name. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Content & { readonly required?: boolean };
  /**
   * The route's answers by status. Those that `access` implies, or all routes share, are omitted.
   */
  readonly answers: Readonly<Record<number, DocumentedAnswer>>;
  readonly handle: Handler;
}

type Method = "GET" | "PUT" | "POST" | "DELETE";
type Path = `/${string}`;

/**
 * Routes by method and path. A path is written as in OpenAPI, and `{key}` must be its last segment.
 */
export type RouteTable = Readonly<Record<`${Method} ${Path}`, Route>>;

export interface ApiRoute extends Route {
  readonly method: Method;
  readonly path: Path;
}

export function routesIn(table: RouteTable): readonly ApiRoute[] {
  return Object.entries(table).map(([name, route]) => {
    const [method, path] = name.split(" ") as [Method, Path];
    return { method, path, ...route };
  });
}
