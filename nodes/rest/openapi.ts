/** Builds the OpenAPI 3.1 description of the REST API. The module is loaded on first request. */
import { KEY_BYTES_MAX } from "../../lib/dynamo/types/config.ts";
import { BATCH_PATH } from "../../lib/node_api/batch_limits.ts";
import { BODY_LIMITS } from "../http/request_body.ts";
import { VERSION } from "../system/version.ts";
import { RPC_PATH } from "../rpc/messages.ts";
import type { ApiRoute, Content, DocumentedAnswer } from "./api_route.ts";
import { JSON_SCHEMAS, ref } from "./json_schemas.ts";
import { KV_PREFIX } from "../../lib/node_api/http/key_requests.ts";

const TEXT = { type: "string" };
/** Returns a header's schema. The context header has the same one in requests and answers. */
const headerSchema = (name: string) =>
  name.toLowerCase() === "x-dynamo-context" ? ref("Context") : TEXT;

const KEY_PARAMETER = {
  name: "key",
  in: "path",
  required: true,
  description: `One percent-encoded segment, slashes as %2F; at most ${KEY_BYTES_MAX} bytes`,
  schema: {
    ...TEXT,
    minLength: 1,
    maxLength: KEY_BYTES_MAX,
    not: { enum: [".", ".."] },
    example: "greeting",
  },
};

const REQUEST_ID_IN = {
  "x-request-id":
    "Your own id for the request: 1 to 128 of A-Z a-z 0-9 _ . : / + = @ -. Any other is replaced",
};
const REQUEST_ID_OUT = { "X-Request-Id": "The id of the request in the node's log" };
const RETRY_AFTER = { "Retry-After": "Seconds to wait before the next attempt" };

/**
 * The media types listed for a value. openapi-python-client skips a body with only the wildcard.
 */
const ANY_BODY = ["application/octet-stream", "*/*"];
/**
 * The media types listed for a value in an answer. Clients from OpenAPI Generator send the first
 * JSON type among an operation's answers as their Accept header. If that were `application/json`,
 * the type of siblings, a get would return the JSON envelope instead of the value.
 */
const ANY_ANSWER = [...ANY_BODY, "application/problem+json"];

const FOREIGN_HOST = "The Host header names another host";
const TOO_SLOW = `The body did not arrive within ${BODY_LIMITS.deadlineMs / 1_000} s`;
const UNAUTHORIZED = {
  open: undefined,
  clients: "The node requires the clients' token, which is missing or wrong",
  secret: "The cluster's secret is missing or wrong",
};

export function describeApi(routes: readonly ApiRoute[], url: string) {
  const paths: Record<string, Record<string, ReturnType<typeof describeRoute>>> = {};
  for (const route of routes) {
    (paths[route.path] ??= {})[route.method.toLowerCase()] = describeRoute(route);
  }
  return {
    openapi: "3.1.0",
    info: {
      title: "A Dynamo node",
      version: VERSION,
      description:
        "Keys and values, the ring, the node's state and its administration. Errors are " +
        "problem details (RFC 9457). `?pretty` indents the JSON of any answer but a batch's. A request that " +
        "has a Content-Length or a body and offers `Upgrade: h2c`, as Java's HttpClient does by " +
        "default, is refused with an empty 400 before the node sees it. In Java, use " +
        "`HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()`; with curl, " +
        "`--http2-prior-knowledge` in place of `--http2`.",
    },
    servers: [{ url }],
    components: {
      securitySchemes: {
        secret: {
          type: "http",
          scheme: "bearer",
          description: "The content of the cluster's secret file",
        },
        token: {
          type: "http",
          scheme: "bearer",
          description: "The clients' token, if the node was started with one",
        },
      },
      schemas: JSON_SCHEMAS,
    },
    paths,
  };
}

/** Returns all answers of a route by status, including those that its access and body imply. */
export function answersOf(
  { access, answers, body, path }: ApiRoute,
): Readonly<Record<number, DocumentedAnswer>> {
  const unauthorized = UNAUTHORIZED[access];
  return {
    ...(unauthorized === undefined ? {} : { 401: unauthorized }),
    // `/rpc` has no 408, because it reports a slow body as a JSON-RPC error.
    ...(body === undefined || path === RPC_PATH ? {} : { 408: TOO_SLOW }),
    500: "Internal error; see the node's log",
    ...answers,
    403: answers[403] === undefined ? FOREIGN_HOST : `${answers[403]}. Or: ${FOREIGN_HOST}`,
  };
}

function describeRoute(route: ApiRoute) {
  const { summary, description, body } = route;
  return {
    operationId: operationIdOf(route),
    summary,
    description,
    security: securityOf(route),
    parameters: parametersOf(route),
    requestBody: body &&
      { required: body.required ?? false, content: describeContent(body, ANY_BODY) },
    responses: mapped(
      answersOf(route),
      (answer, status) => describeAnswer(answer, Number(status)),
    ),
  };
}

/** Returns a route's operation id, such as `getKvByKey` for `GET /kv/{key}`. */
function operationIdOf({ method, path }: ApiRoute): string {
  const words = path.replace("{key}", "by-key").match(/[a-z0-9]+/gi) ?? [];
  const capitalised = words.map((word) => `${word.charAt(0).toUpperCase()}${word.slice(1)}`);
  return `${method.toLowerCase()}${capitalised.join("")}`;
}

/** Returns the credentials that a route accepts. `{}` means none, for a node without a token. */
function securityOf({ access, method, path }: ApiRoute): Record<string, never[]>[] | undefined {
  if (access !== "clients") return access === "secret" ? [{ secret: [] }] : undefined;
  const isForValues = path.startsWith(KV_PREFIX) || (path === BATCH_PATH && method === "POST");
  return [{ token: [] }, ...isForValues ? [] : [{ secret: [] }], {}];
}

function parametersOf({ path, query = {}, headers = {} }: ApiRoute) {
  return [
    ...(path.includes("{key}") ? [KEY_PARAMETER] : []),
    ...Object.entries(query).map(([name, { description, schema }]) => (
      { name, in: "query", required: false, description, schema }
    )),
    ...Object.entries({ ...headers, ...path.startsWith(KV_PREFIX) && REQUEST_ID_IN }).map((
      [name, description],
    ) => (
      { name, in: "header", required: false, description, schema: headerSchema(name) }
    )),
  ];
}

function describeAnswer(answer: DocumentedAnswer, status: number) {
  const isText = typeof answer === "string";
  const headers = {
    ...!isText && answer.headers,
    ...status === 503 && RETRY_AFTER,
    ...REQUEST_ID_OUT,
  };
  const problem = { type: "application/problem+json", schema: "Problem" } as const;
  const impliedContent = status >= 400 ? problem : undefined;
  const content = isText ? impliedContent : answer;
  return {
    description: isText ? answer : answer.description,
    headers: mapped<string, object>(
      headers,
      (text, name) => ({ description: text, schema: headerSchema(name) }),
    ),
    content: content && describeContent(content, ANY_ANSWER),
  };
}

/** Describes a body for OpenAPI. A body of the wildcard type is listed under each of `anyTypes`. */
function describeContent(
  { type = "application/json", schema, example }: Content,
  anyTypes: readonly string[],
) {
  const types = type === "*/*" ? anyTypes : [type];
  return Object.fromEntries(types.map((each) => [each, { schema: ref(schema), example }]));
}

function mapped<T, U>(
  record: Readonly<Record<string, T>>,
  change: (value: T, name: string) => U,
): Record<string, U> {
  return Object.fromEntries(
    Object.entries(record).map(([name, value]) => [name, change(value, name)]),
  );
}
