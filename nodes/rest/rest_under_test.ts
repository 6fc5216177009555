/** For tests: the REST API of one node with a real store and without sockets. */
import { deepEqual, equal, ok } from "node:assert/strict";
import { z } from "zod";
import { makeInitialRing } from "../../lib/dynamo/ring/initial_ring.ts";
import { type ClusterConfig, clusterConfig } from "../../lib/dynamo/types/config.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import type { SchemaName } from "../../lib/node_api/schemas.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { NodeService } from "../host/node_service.ts";
import { isObject } from "../codec/guards.ts";
import { openStorage } from "../storage/open_storage.ts";
import type { ApiRoute } from "./api_route.ts";
import { JSON_SCHEMAS } from "./json_schemas.ts";
import { answersOf } from "./openapi.ts";
import { ContextTokens } from "../codec/context_token.ts";
import { createRest, type Rest, type RestOptions } from "./rest.ts";
import { until } from "../../tests/support/until.ts";

export const SECRET = "a-secret-of-tests";
export const BASE = "http://127.0.0.1:9101";

export interface TestNode {
  readonly rest: Rest;
  readonly service: NodeService;
  /** Sends a request to a path. */
  send(path: string, init?: RequestInit): Promise<Response>;
  put(path: string, body: BodyInit, headers?: Record<string, string>): Promise<Response>;
}

interface TestOptions {
  readonly config?: Partial<ClusterConfig>;
  readonly rest?: Partial<RestOptions>;
  readonly allowFaults?: boolean;
  /** True to start background work, such as anti-entropy, and wait until the trees are built. */
  readonly start?: boolean;
  /** The ids of further members of the cluster, which are not running. */
  readonly others?: readonly string[];
  /** The URL that the members in `others` have. */
  readonly othersUrl?: string;
  /**
   * True to simulate a replaced disk, whose directory id differs from the one in the membership.
   */
  readonly replaced?: boolean;
}

/** `onNode.test` declares a test that gets a node with the default options. */
export const onNode = {
  test: (name: string, use: (node: TestNode) => Promise<void>) =>
    Deno.test(name, () => withNode(use)),
};

/** Runs `use` with the REST API of one node, and closes the node. */
export async function withNode(
  use: (node: TestNode) => Promise<void>,
  options: TestOptions = {},
): Promise<void> {
  const directory = await Deno.makeTempDir({ prefix: "dynamo-rest-" });
  const store = await openStorage({ location: `${directory}/node.sqlite3` });
  const { others = [], othersUrl = BASE, replaced = false } = options;
  const members = [
    { id: "n1", url: BASE, weight: 1, dataId: replaced ? "another" : store.dataId },
    ...others.map((id) => ({ id, url: othersUrl, weight: 1, dataId: `of-${id}` })),
  ];
  const config = clusterConfig({ n: 1, antiEntropyIntervalMs: 0, ...options.config });
  const initialConfig: InitialClusterConfig = {
    config,
    members,
    ring: makeInitialRing(
      members.map(({ id, weight }) => ({ id, weight })),
      config,
      SeededRandom.from(1),
    ),
  };
  const defects: unknown[] = [];
  const service = new NodeService({
    initialConfig,
    self: "n1",
    store,
    secret: SECRET,
    tokens: new ContextTokens(SECRET),
    allowFaults: options.allowFaults,
    onDefect: (error) => defects.push(error),
  });
  const rest = createRest(service, {
    host: "127.0.0.1",
    secret: SECRET,
    onError: (error) => defects.push(error),
    ...options.rest,
  });
  const send = async (path: string, init?: RequestInit) => {
    const response = await rest.fetch(new Request(BASE + path, init));
    await requireDescribed(rest.routes, init?.method ?? "GET", path, response);
    return response;
  };
  try {
    if (options.start === true) {
      service.start();
      await until("the trees are built", () => service.replica.stats().antiEntropy.ready);
    }
    await use({
      rest,
      service,
      send,
      put: (path, body, headers = {}) => send(path, { method: "PUT", body, headers }),
    });
  } finally {
    await service.close();
    await Deno.remove(directory, { recursive: true });
  }
  deepEqual(defects, []);
}

/**
 * Statuses that need no documented route: unknown path or method, no secret, redirect, preflight.
 */
const UNDESCRIBED = [204, 302, 401, 404, 405];

/** Returns the route of the table that a request is for. */
export function routeOf(
  routes: readonly ApiRoute[],
  method: string,
  path: string,
): ApiRoute | undefined {
  const { pathname } = new URL(BASE + path);
  const asked = method === "HEAD" ? "GET" : method;
  return routes.find((each) =>
    each.method === asked &&
    new RegExp(`^${each.path.replace("{key}", ".*")}$`).test(pathname)
  );
}

/** Asserts that the API's description covers the answer's status and all its fields. */
async function requireDescribed(
  routes: readonly ApiRoute[],
  method: string,
  path: string,
  response: Response,
): Promise<void> {
  const route = routeOf(routes, method, path);
  const { status } = response;
  if (route === undefined) {
    ok(UNDESCRIBED.includes(status), `${method} ${path} is not described: it answers ${status}`);
    return;
  }
  const answers = answersOf(route);
  const answer = answers[status];
  ok(answer !== undefined, `${method} ${path}: ${status} is not among ${Object.keys(answers)}`);
  const expected = typeof answer !== "string"
    ? answer
    : { type: "application/problem+json", schema: "Problem" } as const;
  const { type = "application/json", schema } = expected;
  if (response.body === null || (typeof answer === "string" && status < 400)) return;
  if (type !== "*/*") equal(response.headers.get("content-type")?.split(";")[0], type);
  if (!/[/+]json$/.test(type)) return;
  const { error } = shapeOf(schema).safeParse(await response.clone().json());
  equal(error, undefined, `${method} ${path} answers ${status} other than as ${schema}: ${error}`);
}

/** Returns a strict schema for an answer. Only problems may have extra fields (RFC 9457, 3.2). */
function shapeOf(schema: SchemaName): z.ZodType {
  const exact = (_: string, value: unknown) =>
    schema !== "Problem" && isObject(value) && "properties" in value
      ? { ...value, additionalProperties: false }
      : value;
  const text = JSON.stringify(JSON_SCHEMAS).replaceAll("#/components/schemas/", "#/$defs/");
  return z.fromJSONSchema({ $ref: `#/$defs/${schema}`, $defs: JSON.parse(text, exact) });
}

/** Asserts that a response is a problem document, and returns its `type` and `detail`. */
export async function problemOf(response: Response): Promise<{ type: string; detail: string }> {
  equal(response.headers.get("content-type"), "application/problem+json");
  const { type, detail, status } = await response.json();
  equal(status, response.status);
  return { type: String(type).split(":").at(-1) as string, detail };
}

export function contextOf(response: Response): string {
  return response.headers.get("x-dynamo-context") ?? "";
}
