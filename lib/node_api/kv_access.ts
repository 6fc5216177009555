/**
 * Whom a node serves at `/kv`: those with the `token`, or everybody (`open`). A node with a new disk and
 * no token serves nobody while it is `undecided`, or `withheld` as its cluster requires one.
 */
export const KV_ACCESS = ["token", "open", "undecided", "withheld"] as const;

export type KvAccess = typeof KV_ACCESS[number];
