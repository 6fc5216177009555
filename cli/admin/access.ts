/**
 * How `admin` reaches a cluster: the flags that all verbs share, and the client built from them.
 */
import { type Command, InvalidArgumentError } from "commander";
import { ClusterClient, type NodeAddress } from "../../cluster/client/cluster_client.ts";
import { ClusterError } from "../../cluster/client/cluster_error.ts";
import { readCredential, requireSecret } from "../../cluster/client/credentials.ts";
import { findMembers, type Members } from "../../cluster/client/members.ts";
import { CA_HELP, readTrust, trustingFetch } from "../../cluster/client/trust.ts";
import type { Question } from "../../lib/client/node_requests.ts";
import type { NodeApi } from "../../lib/node_api/routes.ts";
import { formatSeconds } from "../../lib/text/format.ts";
import {
  addressesOf,
  mayLookUp,
  needsLookup,
  socketLookup,
} from "../../nodes/system/host_lookup.ts";
import { EXIT_REFUSED, integer, items, timed } from "../options.ts";

/** The exit code if a check fails or the cluster is not well. */
export const EXIT_UNWELL = 1;
const TIMEOUT_MS = 5_000;
const SLOW_LOOKUP_MS = 1_000;

export function exitCodeOf({ kind }: ClusterError): number {
  return kind === "refused" ? EXIT_REFUSED : EXIT_UNWELL;
}

export interface CommonFlags {
  readonly url?: readonly string[];
  readonly secretFile?: string;
  readonly ca?: string;
  readonly timeout?: number;
  readonly json?: boolean;
}

export function addCommonFlags(command: Command): Command {
  return command
    .option("--url <urls>", "one or more nodes, separated by commas; they name the others", urls)
    .option(
      "--secret-file <file>",
      "the cluster's secret (default: DYNAMO_SECRET or DYNAMO_SECRET_FILE)",
    )
    .option("--ca <file>", CA_HELP)
    .option(
      "--timeout <ms>",
      `how long a node may take to answer, after its name is resolved (default: ${TIMEOUT_MS})`,
      timed(integer(1, 3_600_000)),
    )
    .option("--json", "print the result as JSON");
}

export function urls(text: string, earlier: readonly string[] = []): string[] {
  return [...earlier, ...items(text).map(nodeUrl)];
}

/** Parses an argument as the URL of a node, and returns it without a trailing slash. */
export function nodeUrl(text: string): string {
  const url = URL.parse(text);
  if (url !== null && /^https?:$/.test(url.protocol) && url.href === `${url.origin}/`) {
    return url.origin;
  }
  throw new InvalidArgumentError("A node's URL has no path, and looks like http://127.0.0.1:9101.");
}

/**
 * Returns the flags besides `--url` that another command needs to reach the cluster, each followed
 * by its file.
 */
function accessFlags(
  { secretFile, ca }: {
    readonly secretFile?: string | undefined;
    readonly ca?: string | undefined;
  },
): string[] {
  return [
    ...secretFile === undefined ? [] : ["--secret-file", secretFile],
    ...ca === undefined ? [] : ["--ca", ca],
  ];
}

export class Access extends ClusterClient {
  readonly urls: readonly string[];
  readonly isJson: boolean;
  readonly secret: string | undefined;
  /** The flags besides `--url` that another command needs to reach the cluster. */
  readonly flags: readonly string[];
  /** The host names that have already been resolved. */
  readonly #resolved = new Set<string>();

  /** Throws {@link ClusterError} for flags or files that cannot be used. */
  constructor({ url, secretFile, ca, timeout = TIMEOUT_MS, json = false }: CommonFlags) {
    if (url === undefined) {
      throw new ClusterError("refused", "--url must name a node, such as http://127.0.0.1:9101");
    }
    const secret = readCredential("secret", secretFile);
    const fetch = trustingFetch(readTrust(ca), mayLookUp() ? socketLookup : undefined);
    super({ secret, fetch, timeoutMs: timeout, namesByUrl: true });
    this.urls = url;
    this.isJson = json;
    this.secret = secret;
    this.flags = accessFlags({ secretFile, ca });
  }

  /**
   * Sends a request to a node. A new host name is resolved first, so that a slow lookup runs under
   * the resolver's time limits and does not use up the request's timeout.
   */
  override async ask<R extends keyof NodeApi>(
    node: string | NodeAddress,
    route: R,
    question?: Question<R>,
  ): Promise<NodeApi[R]["answer"]> {
    const url = typeof node === "string" ? node : node.url;
    const host = URL.parse(url)?.hostname;
    if (host !== undefined && !this.#resolved.has(host) && needsLookup(host)) {
      const startedAtMs = performance.now();
      await addressesOf(host).catch(() => {
        throw new ClusterError("failed", `${url} is unreachable: its name is not known`);
      });
      this.#resolved.add(host);
      const tookMs = performance.now() - startedAtMs;
      if (tookMs >= SLOW_LOOKUP_MS) {
        console.error(`warning: the name lookup of ${host} took ${formatSeconds(tookMs)}`);
      }
    }
    return await super.ask(node, route, question);
  }

  /** Finds the cluster's members. Throws if no secret was given, as the calling verb needs one. */
  async members(): Promise<Members> {
    requireSecret(this.secret);
    return await findMembers(this, this.urls);
  }
}
