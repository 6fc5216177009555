/** The options of a client and of its calls. `unknown_options.ts` lists their names. */
import type { CoordinatorChoice } from "../dynamo/types/config.ts";
import type { FloatSource } from "../random/seeded.ts";
import type { ContextToken } from "./results.ts";
import type { NewValue, Sibling, StoredValue } from "./values.ts";

export interface ClientOptions {
  /**
   * URLs of nodes, at least one. A partition-aware client learns the others from the ring, and
   * falls back on these when the members do not answer at the addresses that they advertise.
   */
  readonly nodes: readonly string[];
  readonly routing?: "any" | "partition-aware";
  /** Partition-aware: which replica of a key is asked first. */
  readonly coordinator?: CoordinatorChoice;
  /** Merges siblings into one value. Without it, a get returns all siblings. */
  readonly resolve?: Resolver<StoredValue>;
  /** For the whole operation with all its attempts, ms. */
  readonly timeoutMs?: number;
  /**
   * For how many keys to remember the last context. A write without a context then uses the remembered
   * one, like a session that reads before it writes. 0: none.
   */
  readonly rememberContexts?: number;
  /** Sends calls that wait at the same time together, with `POST /kv`. A proxy must pass that route on. */
  readonly multiplex?: boolean;
  /** The token of the nodes' `--kv-token-file`. White space around it is ignored. */
  readonly token?: string | undefined;
  /**
   * The certificates to trust in place of the runtime's, as PEM text: a CA's, or a node's self-signed
   * one. Only `dynamo-simulator/client` takes it, in Node.js and Deno, and not together with `fetch`.
   */
  readonly ca?: string | undefined;
  /** Deno's own sends even loopback requests to `HTTP_PROXY`, unless `NO_PROXY` names the nodes. */
  readonly fetch?: (url: string, init: RequestInit) => Promise<Response>;
  /** The source of random choices. */
  readonly random?: FloatSource;
  /** The age at which the ring is fetched again, ms (section 6.4: every 10 s). */
  readonly ringMaxAgeMs?: number;
}

/** A client calls it as a `Resolver<StoredValue>`: the siblings have `text()` and `json()`. */
export type Resolver<Read extends Sibling = Sibling> = (
  siblings: readonly Read[],
) => NewValue | Promise<NewValue>;

export interface WithResolver<Resolve = Resolver<StoredValue>> {
  readonly resolve: Resolve;
}

export interface CommonOptions {
  readonly sloppy?: boolean;
  /** The node's time limit, ms. The whole call takes at most half a second longer. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
}
export interface GetOptions<Resolve = Resolver<StoredValue> | null> extends CommonOptions {
  readonly r?: number;
  readonly pr?: number;
  /** In place of the client's resolver; null: none. */
  readonly resolve?: Resolve;
}
export interface DeleteOptions extends CommonOptions {
  readonly w?: number;
  readonly pw?: number;
  /** The context of the versions to replace; null: none, even if one is remembered. */
  readonly context?: ContextToken | null;
  /**
   * Making the write twice does no harm, as for a set that only grows. When it is unknown whether it
   * arrived, because its coordinator was killed or cut off, the client sends it to another node. Both
   * may take effect: the key then has two siblings until the next write.
   */
  readonly isIdempotent?: boolean;
}
export interface PutOptions extends DeleteOptions {
  readonly contentType?: string;
}
