/**
 * Estimates how many keys have replicas that differ. The owners' Merkle trees are fetched and
 * compared here, so it makes no difference whether the nodes can reach each other. Each differing
 * leaf counts as one key, which is close, as a node's trees have up to a million leaves.
 *
 * The trees are read at slightly different times, so a write in progress makes replicas look
 * different for a moment. A leaf therefore counts only if it also differed at the previous poll,
 * and one of its replicas has not changed since.
 */
import type { Shape } from "../../lib/node_api/routes.ts";
import type { ClusterClient } from "./cluster_client.ts";

type NodeTrees = Shape<"Trees">;

/** The timeout for reading a node's trees. It is just below the second between two polls. */
const TIMEOUT_MS = 900;

/** Large trees are read less often: for every this many hashes read, one later poll is skipped. */
const HASHES_PER_POLL = 20_000;
/**
 * The maximum number of differing ranges whose leaves are read. If more ranges differ, this many
 * are sampled.
 */
const RANGES_READ_MAX = 32;

type Hashes = ReadonlyMap<string, string>;

export class DivergenceWatch {
  /** The hashes of the leaves that differed at the previous poll, keyed by "range/leaf". */
  private before: ReadonlyMap<string, Hashes> = new Map();
  private last: number | null = null;
  private pollsToSkip = 0;

  constructor(private readonly client: Pick<ClusterClient, "ask">) {}

  /**
   * Returns the estimated number of keys that differ on the nodes at these URLs, or null if no two
   * nodes have trees to compare.
   */
  async poll(nodes: readonly string[]): Promise<number | null> {
    if (this.pollsToSkip > 0) {
      this.pollsToSkip--;
      return this.last;
    }
    const trees = await this.treesOf(nodes, []);
    const roots = byPlace(trees, ({ ranges }) => ranges.map(([range, root]) => [range, root]));
    this.pollsToSkip = Math.floor(hashesIn(trees) / HASHES_PER_POLL);
    const differing = [...differingIn(roots).keys()];
    const sample = sampleOf(differing, RANGES_READ_MAX);
    const leaves = differing.length === 0
      ? new Map<string, Hashes>()
      : await this.differingLeaves([...trees.keys()], sample);
    const lasting = [...leaves].filter(([place, hashes]) => {
      const before = this.before.get(place);
      return [...hashes].some(([node, hash]) => before?.get(node) === hash);
    });
    this.before = leaves;
    const isComparable = [...roots.values()].some(({ size }) => size > 1);
    const scale = differing.length / Math.max(1, sample.length);
    this.last = isComparable ? Math.round(lasting.length * scale) : null;
    return this.last;
  }

  private async differingLeaves(
    nodes: readonly string[],
    ranges: readonly number[],
  ): Promise<Map<string, Hashes>> {
    const trees = await this.treesOf(nodes, ranges);
    this.pollsToSkip += Math.floor(hashesIn(trees) / HASHES_PER_POLL);
    const leaves = byPlace(
      trees,
      (each) => each.leaves.map(([range, leaf, hash]) => [`${range}/${leaf}`, hash]),
    );
    // Nodes do not list empty leaves. An owner without the leaf gets an empty hash here, so that it
    // differs from an owner with the key.
    for (const [place, hashes] of leaves) {
      const range = Number(place.split("/")[0]);
      for (const [node, { ranges }] of trees) {
        if (!hashes.has(node) && ranges.some(([owned]) => owned === range)) hashes.set(node, "");
      }
    }
    return differingIn(leaves);
  }

  /**
   * Fetches the nodes' trees. A node is left out if it does not answer, or divides the ring
   * differently from the first node that answers.
   */
  private async treesOf(
    nodes: readonly string[],
    leavesOf: readonly number[],
  ): Promise<Map<string, NodeTrees>> {
    const question = { query: { leavesOf: leavesOf.join() }, timeoutMs: TIMEOUT_MS };
    const answers = await Promise.allSettled(
      nodes.map((node) => this.client.ask(node, "GET /anti-entropy/trees", question)),
    );
    const trees = answers.flatMap((answer, i) =>
      answer.status === "fulfilled" ? [[nodes[i] as string, answer.value] as const] : []
    );
    return new Map(trees.filter(([, { grid }]) => grid === trees[0]?.[1].grid));
  }
}

function hashesIn(trees: ReadonlyMap<string, NodeTrees>): number {
  return [...trees.values()].reduce(
    (sum, each) => sum + each.ranges.length + each.leaves.length,
    0,
  );
}

/** Regroups the nodes' hashes by place, which is a range or a leaf, and then by node. */
function byPlace<P>(
  trees: ReadonlyMap<string, NodeTrees>,
  hashesOf: (trees: NodeTrees) => readonly (readonly [place: P, hash: string])[],
): Map<P, Map<string, string>> {
  const places = new Map<P, Map<string, string>>();
  for (const [node, each] of trees) {
    for (const [place, hash] of hashesOf(each)) {
      const hashes = places.get(place);
      if (hashes === undefined) places.set(place, new Map([[node, hash]]));
      else hashes.set(node, hash);
    }
  }
  return places;
}

function differingIn<P>(places: ReadonlyMap<P, Hashes>): Map<P, Hashes> {
  return new Map([...places].filter(([, hashes]) => new Set(hashes.values()).size > 1));
}

/**
 * Picks at most `count` of the ranges, from all over the ring. The choice is deterministic, so that
 * the next poll reads the same ranges and can compare their leaves.
 */
function sampleOf(ranges: readonly number[], count: number): readonly number[] {
  if (ranges.length <= count) return ranges;
  const scattered = (range: number) => Math.imul(range + 1, 0x9e3779b1) >>> 0;
  return ranges.toSorted((a, b) => scattered(a) - scattered(b)).slice(0, count);
}
