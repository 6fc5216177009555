/**
 * The titles of the five views of a cluster, one for each protocol. Every page uses the same
 * titles.
 */
export const VIEW_TITLES = {
  "quorums": "Quorums and hints",
  "hashing": "Consistent hashing",
  "clocks": "Vector clocks",
  "anti-entropy": "Anti-entropy",
  "gossip": "Gossip",
} as const;

export type View = keyof typeof VIEW_TITLES;
