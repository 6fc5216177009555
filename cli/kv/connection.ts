/** How `kv` reaches a cluster: the flags that all verbs share, and the clients built from them. */
import { InvalidArgumentError } from "commander";
import { ClusterError } from "../../cluster/client/cluster_error.ts";
import { readCredential } from "../../cluster/client/credentials.ts";
import { readTrust, trustingFetch } from "../../cluster/client/trust.ts";
import { type ClientOptions, DynamoClient } from "../../lib/client/client.ts";
import { ASK_FIRST } from "../../lib/client/dispatcher.ts";
import { NODES_VARIABLE } from "../../nodes/config/nodes_variable.ts";
import { urls } from "../admin/access.ts";
import { given } from "../options.ts";
import type { WriteResult } from "./outcomes.ts";

export interface ConnectionFlags {
  readonly url?: readonly string[];
  readonly r?: number;
  readonly w?: number;
  readonly kvTokenFile?: string;
  readonly ca?: string;
  readonly json?: boolean;
}

export class Connection {
  /** The client, which sends concurrent calls in batches. */
  readonly client: DynamoClient;
  readonly quorums: { readonly r?: number; readonly w?: number };
  readonly isJson: boolean;
  /** The flags that another `kv` command needs to reach the cluster, each followed by its value. */
  readonly flags: readonly string[];
  private readonly options: ClientOptions;

  /** Throws {@link ClusterError} for flags, variables or files that cannot be used. */
  constructor({ url, r, w, kvTokenFile, ca, json = false }: ConnectionFlags) {
    this.options = {
      nodes: url ?? nodesOfVariable(),
      token: readCredential("token", kvTokenFile),
      fetch: trustingFetch(readTrust(ca)),
      multiplex: true,
    };
    this.client = new DynamoClient(this.options);
    this.quorums = given({ r, w });
    this.isJson = json;
    const flags = { "--url": url?.join(), "--kv-token-file": kvTokenFile, "--ca": ca };
    this.flags = Object.entries(given(flags)).flat();
  }

  /**
   * Reads a key, and deletes the versions that it has found. A delete without a context is not
   * used: if it arrived late, it would erase a value that was written after this command had ended.
   * The read is strict, so it needs R owners, like the read of such a delete.
   */
  async delete(key: string): Promise<WriteResult> {
    const { client, quorums } = this;
    const read = await client.get(key, { ...quorums, sloppy: false });
    if (read.outcome !== "ok") return read;
    const { context, node } = read;
    if (context === null) return { outcome: "ok", found: false };
    // A key that is deleted already is deleted again, as its tombstone may not have reached W nodes.
    const options = { ...quorums, context, [ASK_FIRST]: node };
    const deleted = await client.delete(key, options);
    return deleted.outcome === "ok" ? { ...deleted, found: read.found !== false } : deleted;
  }

  /** Returns a client that sends the cluster's secret in place of the token. It can only list. */
  clientWith(secret: string): DynamoClient {
    return new DynamoClient({ ...this.options, token: secret });
  }
}

function nodesOfVariable(): string[] {
  const text = Deno.env.get(NODES_VARIABLE)?.trim();
  if (!text) {
    const example = "such as http://127.0.0.1:9100";
    throw new ClusterError("refused", `--url or ${NODES_VARIABLE} must name a node, ${example}`);
  }
  try {
    return urls(text);
  } catch (error) {
    if (!(error instanceof InvalidArgumentError)) throw error;
    const reason = `${NODES_VARIABLE} must be URLs, separated by commas: it is '${text}'`;
    throw new ClusterError("refused", `${reason}. ${error.message}`);
  }
}
