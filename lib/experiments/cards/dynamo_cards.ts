/** The cards of the experiments on Dynamo's mechanisms, and on the choices of those who run it. */
import { formatCount, plural } from "../../text/format.ts";
import { SLOW_MS } from "../engines/simulated_days.ts";
import { type CardDefinition, casesOf, change } from "./card.ts";

export const DYNAMO_CARDS: Readonly<Record<string, CardDefinition>> = {
  "load-balance": ({ nodes }) => ({
    question: `How evenly can the keys be shared among ${nodes} nodes?`,
    measures: [["Mean load, as a share of the busiest node’s load", "efficiency", "share"]],
    cases: [
      ["2 random ranges of keys for each node", { strategy: "random-tokens", T: 2 }],
      ["32 random ranges for each node", { strategy: "random-tokens", T: 32 }],
      ["32 equal ranges each, given out at random", { strategy: "equal-partitions", T: 32 }],
      ["32 equal ranges each, dealt out in turn", { strategy: "equal-partitions-dealt", T: 32 }],
    ],
    answer: (_few, random, _equal, dealt) =>
      `The average node has ${random} of the busiest node’s load with 32 random ranges each, and ${dealt} with equal ranges dealt out in turn.`,
  }),
  "load-imbalance": ({ threshold }) => ({
    question: "Is the load more uneven in quiet hours or in busy ones?",
    measures: [[`Nodes whose load is over ${threshold}% off the mean`, "imbalance", "percent"]],
    cases: [
      ["Quiet hours, with few keys in use", { keys: "active", load: "low" }],
      ["Busy hours, with many keys in use", { keys: "active", load: "high" }],
    ],
    answer: (quiet, busy) =>
      `From quiet hours to busy ones, the share of nodes with an uneven load ${
        change(quiet, busy)
      }.`,
  }),
  "coordination": () => ({
    question: "What does a client gain by knowing which nodes hold its key?",
    measures: [["Mean time of a read", "readMean", "ms"]],
    cases: [
      ["The client asks any node", { coordination: "server-driven" }],
      ["The client asks a node that holds the key", { coordination: "client-driven" }],
    ],
    answer: (any, direct) =>
      `When the client asks a node that holds the key, the mean time of a read ${
        change(any, direct)
      }.`,
  }),
  "write-buffer": () => ({
    question: "Are the slowest writes faster if they do not wait for the disks?",
    measures: [["99.9% of the writes finish within", "p999", "ms"]],
    cases: [
      ["Nodes confirm a write once it is on disk", { durability: "commit" }],
      ["All but one confirm from memory", { durability: "buffered" }],
    ],
    answer: (disk, memory) =>
      `When nodes confirm from memory, the time within which 99.9% of the writes finish ${
        change(disk, memory)
      }.`,
  }),
  "divergence": ({ carts, robotCarts }) => ({
    question: "How often does a read find conflicting versions of a shopping cart?",
    measures: [[
      `Reads of ${carts} carts, of which ${robotCarts} have two writers`,
      "percent",
      "percent",
    ]],
    cases: casesOf("versions", [1, 2, 3], (count) => `Reads that find ${plural(count, "version")}`),
    answer: (one, two) => `${one} of the reads find a single version, and ${two} find two.`,
  }),
  "shopping-cart": ({ carts }) => ({
    question: "Does a cart survive two shoppers who change it while the network is cut?",
    measures: [[
      `Carts that lose an item or regain a removed one, out of ${carts}`,
      "wrongCarts",
      "count",
    ]],
    where: { network: "partitioned" },
    cases: [
      ["Keep only the version written last", { merge: "last write wins" }],
      ["Keep all items of both, so removed ones return", { merge: "union" }],
      ["Merge both, and track what was removed", { merge: "observed-remove set" }],
    ],
    answer: (last, both, tracked) =>
      `Of ${carts} carts, ${last} end up wrong if only the last version is kept, ${both} if all items are kept, and ${tracked} if a merge tracks what was removed.`,
  }),
  "availability": ({ nodes }) => ({
    question: "Can you still write when many nodes are down?",
    measures: [["Writes that succeed, waiting for 2 of 3 copies", "served", "share"]],
    where: { quorums: "3/2/2", operation: "put" },
    cases: [2, 4].flatMap((failed) => [
      [`${failed} of ${nodes} nodes down`, { failed, quorum: "strict" }],
      [`${failed} of ${nodes} down, and others stand in`, { failed, quorum: "sloppy" }],
    ]),
    answer: (_two, _helped, alone, helped) =>
      `With 4 of ${nodes} nodes down, ${alone} of the writes succeed, or ${helped} if other nodes may stand in for them.`,
  }),
  "sibling-explosion": ({ writers, writes }) => ({
    question: `How many versions pile up when ${writers} clients take turns to write one key?`,
    measures: [[`Versions kept after ${writes} writes`, "siblings", "count"]],
    cases: [
      ["Count writes per node (vector clocks)", { mode: "vector-clock" }],
      ["Also name each write (dotted vectors)", { mode: "dvv" }],
    ],
    answer: (counted, named) =>
      `The store keeps ${counted} versions if it only counts each node’s writes, and ${named} if it also names each write.`,
  }),
  "partition-trials": () => ({
    question: "Can a confirmed write get lost when several clients change one key?",
    measures: [["Confirmed writes that are lost", "lostPercent", "percent"]],
    cases: [
      ["The last write wins; healthy network", { trial: "lww-healthy" }],
      ["The same with a lock; network cut", { trial: "lww-quorum-mutex" }],
      ["All versions are merged; network cut", { trial: "siblings" }],
    ],
    answer: (last, _locked, merged) =>
      `Letting the last write win loses ${last} of the writes on a healthy network, and merging all versions loses ${merged} on a cut one.`,
  }),
  "early-reaping": ({ keys, graceMs }) => {
    const grace = Number(graceMs) / 1_000;
    return {
      question: "Can deleted keys come back with a node that missed the delete?",
      measures: [[`Deleted keys that come back, out of ${keys}`, "cameBack", "count"]],
      cases: [
        [`Deletes are kept for ${grace} seconds, and the node is down for ${grace / 2}`, {
          rule: "by-the-clock",
          downFor: 0.5,
        }],
        [`The same, but it is down for ${2 * grace}`, { rule: "by-the-clock", downFor: 2 }],
        [`Deletes are kept until all nodes know, and it is down for ${2 * grace}`, {
          rule: "by-everybody's-word",
          downFor: 2,
        }],
      ],
      answer: (_inTime, late, agreed) =>
        `A node that was down for ${
          2 * grace
        } seconds brings back ${late} keys if deletes are kept for ${grace}, and ${agreed} if they are kept until all nodes know.`,
    };
  },
  "gossip-convergence": () => ({
    question: "How fast does news spread if each node swaps news with a random peer?",
    measures: [[
      "Time until all know, if each node starts one swap per round",
      "rounds",
      "rounds",
    ]],
    cases: casesOf("nodes", [10, 100, 1_000], (nodes) => `${formatCount(nodes)} nodes`),
    answer: (few, _more, most) =>
      `From 10 nodes to 1,000, the time until all know ${change(few, most)}.`,
  }),
  "failure-detection": ({ loss }) => ({
    question: "How soon is a frozen node noticed, and how often is the alarm false?",
    measures: [
      ["Typical time until another node notices", "detectMs", "ms as s"],
      [
        `False alarms an hour for each pair of nodes, if ${
          100 * Number(loss)
        }% of messages are lost`,
        "mistakesPerHour",
        "count",
      ],
    ],
    where: { intervalMs: 1_000, interval: "fixed" },
    cases: [["Suspect it after a short silence", { phi: 1 }], ["After a long silence", { phi: 8 }]],
    answer: (hasty, patient, hastyAlarms, patientAlarms) =>
      `When nodes wait for a long silence, the time to notice ${
        change(hasty, patient)
      }, and the number of false alarms an hour ${change(hastyAlarms, patientAlarms)}.`,
  }),
  "anti-entropy-cost": () => ({
    question: "How much data does it take to find and repair the keys that a node missed?",
    measures: [["Data sent, among nodes that hold 8,000 keys", "bytes", "bytes as kB"]],
    where: { held: 8_000 },
    cases: [
      ...casesOf("differing", [1, 16, 256], (keys) => `Repairing ${plural(keys, "missed key")}`),
      ["For comparison: copying all keys", { differing: 1 }, "whole"],
    ],
    answer: (_one, some, _many, all) =>
      `Repairing 16 missed keys takes ${some}, where copying all 8,000 would take ${all}.`,
  }),
  "hint-storm": () => ({
    question: "How fast should a returning node take the writes that it missed?",
    measures: [
      ["Time until it has caught up", "drainMs", "ms as s"],
      ["Meanwhile, 99% of its reads finish within", "getP99", "ms"],
    ],
    cases: casesOf("cap", [2, 512], (cap) => `It accepts ${cap} writes at a time`),
    answer: (slow, fast, calm, busy) =>
      `With 512 at a time instead of 2, the time to catch up ${
        change(slow, fast)
      }, and the time for 99% of its reads ${change(calm, busy)}.`,
  }),
  "tuning": () => ({
    question: "What does it cost to keep reads up to date?",
    measures: [
      ["Reads that miss a confirmed write", "stale", "percent"],
      ["99% of the requests finish within", "p99", "ms"],
    ],
    cases: [
      ["Reads and writes wait for 1 of 3 copies", { configuration: "3/1/1, 20 ms, all" }],
      ["Reads wait for all 3, writes for 1", { configuration: "3/3/1, 20 ms, all" }],
      ["Reads and writes wait for 2", { configuration: "3/2/2, 20 ms, all" }],
    ],
    answer: (stale, fresh, _fresh, fast, slow) =>
      `When reads wait for all 3 copies, the share that miss a write ${
        change(stale, fresh)
      }, and the time for 99% of the requests ${change(fast, slow)}.`,
  }),
  // The latencies of this experiment differ widely from seed to seed, and this share does not.
  "routing": () => ({
    question: "Can a client steer clear of a slow node?",
    measures: [["Writes that the slow node has to coordinate", "putsAtSlowNode", "percent"]],
    where: { situation: "slow-node", chooser: "client", readFanout: "all" },
    cases: [
      ["The client asks the key’s first node", { coordinator: "first" }],
      ["It asks the node that has been fastest", { coordinator: "fastest" }],
    ],
    answer: (first, fastest) =>
      `When the client asks the node that has been fastest, the slow node’s share of the writes ${
        change(first, fastest)
      }.`,
  }),
  "session-anomalies": () => ({
    question: "Can you miss your own write when you read it back?",
    measures: [["Reads that miss the client’s own last write", "missedOwn", "percent"]],
    where: { quorum: "sloppy" },
    cases: [
      ["Requests wait for 1 of 3 copies", { quorums: "3/1/1", failures: "none" }],
      ["Requests wait for 2 of 3 copies", { quorums: "3/2/2", failures: "none" }],
      ["They wait for 2, but the network is cut at times, and other nodes stand in", {
        quorums: "3/2/2",
        failures: "partitions",
      }],
    ],
    answer: (one, two, cut) =>
      `${one} of the reads miss it if requests wait for 1 copy, ${two} if they wait for 2, and ${cut} if other nodes stand in across a cut network.`,
  }),
  "zone-loss": ({ writes }) => ({
    question: "Are writes lost when one of three data centres is destroyed?",
    measures: [[`Confirmed writes lost, of ${formatCount(Number(writes))} sent`, "lost", "count"]],
    where: { quorums: "3/2/2", quorumKind: "sloppy" },
    cases: [
      ["Copies are placed anywhere", { situation: "sudden", placement: "zones unknown" }],
      ["One copy in each centre", { situation: "sudden", placement: "by zone" }],
      ["One copy in each, but the lost centre was cut off first, and used stand-ins", {
        situation: "cut-off",
        placement: "by zone",
      }],
      ["The same, with no stand-ins", {
        situation: "cut-off",
        placement: "by zone",
        quorumKind: "strict",
      }],
    ],
    answer: (anywhere, spread, cutOff) =>
      `${anywhere} writes are lost if copies are placed anywhere, ${spread} with a copy in each centre, and ${cutOff} if the centre was cut off and took writes with stand-ins.`,
  }),
  "elasticity": ({ dayMs }) => ({
    question: "What do you save by adding and removing nodes as the load changes?",
    measures: [
      ["Machine time for one day", "nodeHours", "hours"],
      [`Requests that fail or take over ${SLOW_MS} ms`, "slow", "percent"],
    ],
    // The experiment repeats these runs with more keys, which the card leaves out.
    where: { load: "varying", dayMs: Number(dayMs), keys: 120 },
    cases: [
      ["Always enough nodes for the peak", { policy: "static peak" }],
      ["Nodes follow a forecast of the load", { policy: "predictive" }],
      ["Nodes follow the current load", { policy: "reactive" }],
    ],
    answer: (fixed, scaled, _reactive, fixedSlow, scaledSlow) =>
      `When nodes follow a forecast, the machine time ${
        change(fixed, scaled)
      }, and the share of slow requests ${change(fixedSlow, scaledSlow)}.`,
  }),
};
