/**
 * Which clients a node serves at `/kv`:
 *
 * - `token`: those that send the token.
 * - `open`: all clients.
 * - `undecided`: none yet. The node has a new disk and no token, and has not heard whether its
 *   cluster requires one.
 * - `withheld`: none. The node has a new disk and no token, but its cluster requires one.
 */
export const KV_ACCESS = ["token", "open", "undecided", "withheld"] as const;

export type KvAccess = typeof KV_ACCESS[number];
