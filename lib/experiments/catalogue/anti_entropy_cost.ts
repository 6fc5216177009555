/**
 * The cost of anti-entropy. A replica misses some writes while it is cut off, and nothing else
 * repairs them. The experiment counts messages and bytes until all owners are equal again.
 */
import { areEqual, holdingsOf } from "../../simulation/healing.ts";
import { SimulatedCluster, type Steps } from "../engines/simulated_cluster.ts";
import { DEPTH_MAX } from "../../dynamo/repair/merkle.ts";
import {
  type Check,
  checkAtMost,
  checkThat,
  defineExperiment,
  numberIn,
  rounded,
  type Row,
} from "../experiment.ts";
import { integer, integers, requireAtMost } from "../../config/parameters.ts";

const INTERVAL_MS = 200;
const GIVE_UP_MS = 600_000;
/** The time for which messages are counted in the case that no key differs. */
const IDLE_MS = 4_000;
/** The interval at which the experiment checks whether all owners hold equal copies. */
const POLL_MS = 5;
const CONCURRENT_WRITERS = 32;
/**
 * The most tree comparisons that can walk to one differing key: the node that missed the key
 * compares with the two other nodes, and each of them compares with it.
 */
const COMPARISONS = 4;

export const ANTI_ENTROPY_COST = defineExperiment({
  name: "anti-entropy-cost",
  title: "The cost of anti-entropy",
  question:
    "How many bytes and messages does anti-entropy need, by keys that differ and by keys held?",
  reproduces: "Dynamo (SOSP 2007), section 4.7: Merkle trees",
  engines: ["simulated"],
  parameters: {
    held: integers({
      default: [500, 2_000, 8_000],
      least: 1,
      most: 1_000_000,
      about: "keys each node holds",
    }),
    differing: integers({
      default: [0, 1, 4, 16, 64, 256],
      least: 0,
      most: 100_000,
      about: "number of keys that one of three nodes has missed",
    }),
    valueBytes: integer({ default: 100, least: 1, most: 65_536, about: "size of a value" }),
    partitions: integer({
      default: 16,
      least: 3,
      most: 1_024,
      about: "Q; each partition has its own tree",
    }),
  },
  varies: "the number of keys that differ, and of keys held",
  reading:
    "Each line is for one number of keys held. If the cost depended on the data, the line for the most keys would be far above the others; the checks bound that. A differing key costs its record and the path to it in the tree, and two nodes may repair the same key. Compare the bytes with those of the whole data, in the table. With nothing to repair (0 in the table), the nodes only compare roots, for four seconds.",
  columns: {
    held: "keys on each of three nodes",
    differing: "keys that one of them had missed",
    messages: "messages of comparisons and repairs until all were equal",
    bytes: "bytes of these messages, as JSON",
    bytesPerKey: "bytes for each differing key",
    branches: "nodes of the trees whose children were compared",
    tookMs: "virtual time until all were equal, ms",
    whole: "bytes of a full copy of one node's records",
  },
  plots: [{
    name: "bytes",
    title: "Bytes until all are equal",
    from: "lines",
    mark: "line",
    x: "differing",
    y: "bytes",
    color: "held",
    xScale: "log",
    yScale: "log",
    xLabel: "keys that differ",
    yLabel: "bytes",
  }],
  validate({ held, differing }) {
    requireAtMost("differing", Math.max(...differing), "the least of held", Math.min(...held));
  },
  points: ({ held, differing }) =>
    held.flatMap((keys) => differing.map((missed) => ({ keys, missed }))),
  run({ keys, missed }, { valueBytes, partitions }, { seed }) {
    const cluster = new SimulatedCluster({
      nodes: 3,
      latency: "0.5;other=0.5",
      seed,
      config: {
        n: 3,
        r: 1,
        w: 1,
        partitions,
        antiEntropyIntervalMs: INTERVAL_MS,
        reapIntervalMs: 0,
        timeoutMs: 1_000,
        storageSlowMs: 10_000,
      },
    });
    const { simulation } = cluster;
    const value = btoa("x".repeat(valueBytes));
    const write = (from: number, to: number, w: number, node: string) => {
      let next = from;
      function* writer(): Steps<void> {
        while (next < to) yield* cluster.put(node, `key-${next++}`, value, { w });
      }
      for (let i = 0; i < CONCURRENT_WRITERS; i++) cluster.spawn(writer());
      cluster.run();
    };
    const [first = "", , last = ""] = cluster.ids;
    write(0, keys - missed, 3, first);
    simulation.inject({
      kind: "partition",
      atMs: cluster.nowMs,
      forMs: 86_400_000,
      how: "drop",
      groups: [cluster.ids.slice(0, 2), [last]],
    });
    write(keys - missed, keys, 2, first);
    // Let the pending calls to the third node time out before the partition heals, so that only
    // anti-entropy brings it the writes.
    cluster.runFor(6_000);
    simulation.faults.heal(simulation);
    const cost = { messages: 0, bytes: 0, branches: 0 };
    simulation.tracer = {
      sent: ({ content }) => {
        cost.messages++;
        cost.bytes += JSON.stringify(content).length;
      },
      arrived(_id, _at, event) {
        if (event?.kind !== "peer" || event.request.method !== "tree.children") return;
        cost.branches += event.request.nodes.length;
      },
    };
    const begunMs = cluster.nowMs;
    const names = Array.from({ length: missed }, (_, i) => `key-${keys - missed + i}`);
    const isEqual = () => names.every((key) => areEqual(holdingsOf(simulation, key)));
    const shouldWait = (): boolean => {
      if (missed === 0) return cluster.nowMs < begunMs + IDLE_MS;
      return !isEqual() && cluster.nowMs < begunMs + GIVE_UP_MS;
    };
    do cluster.runFor(POLL_MS); while (shouldWait());
    if (!isEqual()) throw new Error(`${missed} of ${keys} keys did not become equal`);
    simulation.tracer = null;
    const record = JSON.stringify(simulation.machine(0).disk.peek("key-0")).length;
    const tookMs = cluster.nowMs - begunMs;
    const row: Row = {
      held: keys,
      differing: missed,
      messages: cost.messages,
      bytes: cost.bytes,
      bytesPerKey: missed === 0 ? null : rounded(cost.bytes / missed),
      branches: cost.branches,
      tookMs,
      whole: record * keys,
    };
    const line: Row = { held: `${keys} keys held`, differing: missed, bytes: cost.bytes };
    return { rows: [row], series: { lines: [line] } };
  },
  claims: {
    "bytes at … keys held over those at …":
      "two values of held, and one of differing from 1 to an eighth of the least held",
    "branches compared for each differing key": "a value of differing above 0",
    "more differing keys cost more": "1 and a larger number in differing",
  },
  checks({ rows, values }) {
    const bytes = (held: number, differing: number) => {
      const row = rows.find((row) => row.held === held && row.differing === differing);
      return row === undefined ? null : numberIn(row, "bytes");
    };
    const few = Math.min(...values.held);
    const many = Math.max(...values.held);
    const checks: Check[] = [];
    for (const differing of values.differing) {
      const small = bytes(few, differing);
      const large = bytes(many, differing);
      if (small === null || large === null || few === many) continue;
      if (differing === 0 || differing > few / 8) continue;
      checks.push(checkAtMost(
        `${differing} differing: bytes at ${many} keys held over those at ${few}`,
        large / small,
        // The bound is loose because the node that repairs first varies, and two nodes may repair
        // the same key.
        2.5,
        "times",
      ));
    }
    // A Merkle tree has the same size with few keys as with many, so even a walk through the whole
    // tree would pass the checks on bytes. So the visited branches are bounded too.
    const walked = rows.filter(({ differing }) => differing !== 0)
      .map((row) => numberIn(row, "branches") / numberIn(row, "differing"));
    if (walked.length > 0) {
      const name = "branches compared for each differing key, at most";
      checks.push(checkAtMost(name, Math.max(...walked), COMPARISONS * DEPTH_MAX));
    }
    const one = bytes(many, 1);
    const most = bytes(many, Math.max(...values.differing));
    if (one !== null && most !== null && one !== most) {
      checks.push(
        checkThat("more differing keys cost more", most > one, `${one} → ${most} bytes`, "more"),
      );
    }
    return checks;
  },
});
