/**
 * Finds out what the URLs of a load test belong to: nodes of this store, a cluster in the dashboard,
 * or any other HTTP server.
 */
import { attemptHttp, type Fetch } from "../client/http.ts";
import { lacksBatches } from "../client/multiplexer.ts";
import { BATCH_PATH, BATCH_TYPE } from "../node_api/batch_limits.ts";
import { askCluster } from "./ask_cluster.ts";
import { httpSender, KEY_PLACEHOLDER, urlOfKey, withoutRedirects } from "./http_sender.ts";
import type { LoadedCluster } from "./loaded_cluster.ts";
import type { SendOperation } from "./sender.ts";
import { storeSender } from "./store_sender.ts";

export interface LoadTarget {
  /** A description of the servers, for the report. */
  readonly about: string;
  readonly cluster: LoadedCluster | null;
  readonly send: SendOperation;
  /** True if the user has a token that is not sent, because the server is not this store. */
  readonly isTokenWithheld: boolean;
}

/** The `fetch` function and the credentials with which the servers are reached. */
interface Access {
  readonly fetch: Fetch;
  readonly token: string | undefined;
  /** True if the token may be sent to any server. If false, only nodes of this store get it. */
  readonly isTokenForAnyServer: boolean;
}

interface TargetOptions extends Access {
  readonly r?: number | undefined;
  readonly w?: number | undefined;
  readonly timeoutMs: number;
  readonly multiplex?: boolean;
}

/** The error for a load test none of whose URLs answers. */
export class TargetError extends Error {
  override name = "TargetError";
}

/**
 * Identifies the servers by asking each URL for its ring, which only this store has. A URL with
 * `{key}` always counts as another server. Throws {@link RangeError} if a URL is invalid, if only
 * some URLs lead to this store, or if the server does not support the given R, W or `multiplex`.
 * Throws {@link TargetError} if no server answers.
 */
export async function findTarget(
  urls: readonly string[],
  options: TargetOptions,
): Promise<LoadTarget> {
  for (const url of urls) {
    if (/^https?:\/\/[^/]/.test(url) && URL.canParse(url)) continue;
    throw new RangeError(
      `a URL must begin with http:// or https:// and name a host: it is '${url}'`,
    );
  }
  const { r, w, timeoutMs, token, multiplex = false } = options;
  const fetch = token === undefined ? options.fetch : hidingToken(options.fetch, token);
  const forAnyServer = options.isTokenForAnyServer ? token : undefined;
  const found = await Promise.all(urls.map((url) => identify(url, timeoutMs, fetch, forAnyServer)));
  const nodes = found.flatMap((each) => "store" in each ? [each.store] : []);
  const others = found.flatMap((each) => "other" in each ? [each.other] : []);
  const silent = found.flatMap((each) => "silent" in each ? [each.silent] : []);
  if (nodes.length > 0 && others.length > 0) {
    throw new RangeError(
      "all URLs must lead to the same store: " +
        `${nodes[0]} is a Dynamo Simulator's, ${others[0]} is not`,
    );
  }
  if (nodes.length > 0) {
    // URLs that did not answer stay in the list, because a node that is down now may be back later.
    const all = found.map((each) => "store" in each ? each.store : (each as Silent).url);
    if (multiplex) {
      for (const node of nodes) await requireBatches(node, fetch, options);
    }
    return {
      about: `Dynamo Simulator at ${all.join(", ")}${multiplex ? ", in batches" : ""}`,
      cluster: await askCluster(nodes[0] as string, withoutRedirects(fetch), options),
      send: storeSender({ nodes: all, routing: "any", r, w, timeoutMs, token, fetch, multiplex }),
      isTokenWithheld: false,
    };
  }
  if (others.length === 0) throw new TargetError(`no server answers: ${silent[0]}`);
  if (r !== undefined || w !== undefined) {
    throw new RangeError(`R and W need a cluster of Dynamo Simulator: ${others[0]} is none`);
  }
  if (multiplex) {
    throw new RangeError(`--multiplex needs nodes of Dynamo Simulator: ${others[0]} is none`);
  }
  return {
    about: `HTTP server: PUT and GET ${urls.map((url) => urlOfKey(url, "KEY")).join(", ")}`,
    cluster: null,
    send: httpSender(urls, timeoutMs, fetch, forAnyServer),
    isTokenWithheld: forAnyServer !== token,
  };
}

/**
 * Throws if the node does not accept batched requests. The client would silently fall back to
 * single requests, and the report would wrongly present them as batches.
 */
async function requireBatches(
  node: string,
  fetch: Fetch,
  { timeoutMs, token }: TargetOptions,
): Promise<void> {
  const answer = await attemptHttp(withoutRedirects(fetch), {
    method: "POST",
    url: node + BATCH_PATH,
    headers: { "content-type": BATCH_TYPE },
    timeoutMs,
    secret: token,
  });
  if (!("response" in answer) || !lacksBatches(answer.response)) return;
  throw new RangeError(
    `--multiplex needs POST ${BATCH_PATH}, which ${node} answers with ${answer.response.status}: ` +
      "give the URLs of the nodes themselves",
  );
}

/**
 * Returns a `fetch` that replaces the token with "TOKEN" in error responses. A server may quote the
 * token in an error, and errors go into the report.
 */
function hidingToken(fetchFrom: Fetch, token: string): Fetch {
  const hidden = (text: string) => text.replaceAll(token, "TOKEN");
  return async (url, init) => {
    const response = await fetchFrom(url, init);
    const { status } = response;
    if (status <= 300) return response;
    const headers = [...response.headers]
      .map(([name, text]): [string, string] => [name, hidden(text)]);
    return new Response(hidden(await response.text()) || null, { status, headers });
  };
}

interface Silent {
  readonly url: string;
  /** The error message that says why the server did not answer. */
  readonly silent: string;
}

type Identified = { readonly store: string } | { readonly other: string } | Silent;

async function identify(
  url: string,
  timeoutMs: number,
  fetch: Fetch,
  secret: string | undefined,
): Promise<Identified> {
  const base = baseOf(url);
  const isPattern = url.includes(KEY_PLACEHOLDER);
  const asked = isPattern ? urlOfKey(url, "key-0") : `${base}/ring/key-0`;
  const answer = await attemptHttp(withoutRedirects(fetch), {
    method: "GET",
    url: asked,
    timeoutMs,
    secret,
  });
  if (!("response" in answer)) return { url: base, silent: answer.error.message };
  if (isPattern) return { other: url };
  const ring = await answer.response.json().catch(() => null);
  return Array.isArray(ring?.preferenceList) ? { store: base } : { other: url };
}

/**
 * Returns the base URL of a store's API. Users may paste the address of a cluster's page in the
 * dashboard, or a node's `/kv` path, and both are converted.
 */
function baseOf(url: string): string {
  return url.replace(/#.*$/, "").replace(/\/+$/, "").replace(/\/kv$/, "")
    .replace(/^(https?:\/\/[^/]+)\/clusters\/([^/]+)$/, "$1/api/clusters/$2");
}
