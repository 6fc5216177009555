/** The options of a client and its calls. A new option must also go into `unknown_options.ts`. */
import type { CoordinatorChoice } from "../dynamo/types/config.ts";
import type { FloatSource } from "../random/seeded.ts";
import type { ContextToken } from "./results.ts";
import type { NewValue, Sibling, StoredValue } from "./values.ts";

export interface ClientOptions {
  /**
   * The URLs of one or more nodes. A partition-aware client learns the other nodes from the ring,
   * and falls back on these URLs if the members do not answer at the addresses that they advertise.
   */
  readonly nodes: readonly string[];
  /** `any`, the default, asks the nodes in turn. `partition-aware` asks an owner of the key. */
  readonly routing?: "any" | "partition-aware";
  /**
   * With partition-aware routing, chooses which owner of a key is asked first. Default: `first`.
   */
  readonly coordinator?: CoordinatorChoice;
  /** Merges siblings into one value. Without it, a get returns all siblings. */
  readonly resolve?: Resolver<StoredValue>;
  /** The time limit in milliseconds for a whole call, with all its attempts. Default: 5,000. */
  readonly timeoutMs?: number;
  /**
   * The number of recently used keys whose last context the client remembers. A write that passes
   * no context then uses the remembered one, and so replaces what this client last saw. Default: 0.
   */
  readonly rememberContexts?: number;
  /** If true, concurrent calls share one `POST /kv` request. Any proxy must forward that route. */
  readonly multiplex?: boolean;
  /** The token that the nodes read from `--kv-token-file`. Surrounding white space is ignored. */
  readonly token?: string | undefined;
  /**
   * The certificates to trust instead of the runtime's, as PEM text: a CA's certificate, or a
   * node's self-signed one. Works only in Node.js and Deno with `dynamo-simulator/client`, and
   * cannot be combined with `fetch`.
   */
  readonly ca?: string | undefined;
  /**
   * A `fetch` function to send requests with. Note that Deno's own `fetch` sends even loopback
   * requests to `HTTP_PROXY`, unless `NO_PROXY` names the nodes.
   */
  readonly fetch?: (url: string, init: RequestInit) => Promise<Response>;
  /** The source of the client's random choices, such as the first node. Default: `Math.random`. */
  readonly random?: FloatSource;
  /**
   * The age in milliseconds at which the ring is fetched again. Default: 10,000, as in section 6.4
   * of the Dynamo paper.
   */
  readonly ringMaxAgeMs?: number;
}

/** Merges siblings into one value. A client passes it siblings that have `text()` and `json()`. */
export type Resolver<Read extends Sibling = Sibling> = (
  siblings: readonly Read[],
) => NewValue | Promise<NewValue>;

export interface WithResolver<Resolve = Resolver<StoredValue>> {
  readonly resolve: Resolve;
}

export interface CommonOptions {
  /**
   * True if stand-ins count towards the quorum, false if only owners do. Default: the cluster's.
   */
  readonly sloppy?: boolean;
  /** The node's time limit in milliseconds. The whole call takes at most half a second longer. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
}
export interface GetOptions<Resolve = Resolver<StoredValue> | null> extends CommonOptions {
  /** The number of replicas whose answers the read waits for. Default: the cluster's R. */
  readonly r?: number;
  /** How many of the R answers must come from owners of the key, not from stand-ins. */
  readonly pr?: number;
  /** A resolver to use instead of the client's. Null returns siblings unmerged. */
  readonly resolve?: Resolve;
}
export interface DeleteOptions extends CommonOptions {
  /** The number of acknowledgements that the write waits for. Default: the cluster's W. */
  readonly w?: number;
  /** How many of the W acknowledgements must come from owners of the key, not from stand-ins. */
  readonly pw?: number;
  /** The context of the versions to replace. Null sends no context, even if one is remembered. */
  readonly context?: ContextToken | null;
  /**
   * Set this if making the write twice does no harm, as for a set that only grows. If it is unknown
   * whether the write arrived, for example because its coordinator was killed, the client then
   * sends it to another node. Both attempts may take effect, and leave two siblings until the next
   * write.
   */
  readonly isIdempotent?: boolean;
}
export interface PutOptions extends DeleteOptions, Pick<GetOptions, "r" | "pr"> {
  readonly contentType?: string;
  /**
   * Set this to read the key first, with `r` and `pr`, and replace the values that are found. It
   * cannot be combined with a `context`. Two such puts at once may still leave siblings.
   */
  readonly replace?: boolean;
}
