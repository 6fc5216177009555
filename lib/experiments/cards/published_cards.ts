/** The cards of the experiments that repeat the original simulator's figures, or those of PBS. */
import { type CardDefinition, casesOf, change } from "./card.ts";

export const PUBLISHED_CARDS: Readonly<Record<string, CardDefinition>> = {
  "table-1": () => ({
    question: "How long does a request take if it waits for more copies?",
    measures: [["Mean time of a request", "mean", "ms"]],
    where: { N: 4 },
    cases: [
      ["A read that waits for 1 of 4 copies", { operation: "get", R: 1 }],
      ["A read that waits for 3 of 4 copies", { operation: "get", R: 3 }],
      ["A write that waits for 1 of 4 copies", { operation: "put", W: 1 }],
      ["A write that waits for 3 of 4 copies", { operation: "put", W: 3 }],
    ],
    answer: (one, three) =>
      `When a read waits for 3 copies instead of 1, its mean time ${change(one, three)}.`,
  }),
  "response-times": () => ({
    question: "How much longer do the slowest reads take than a typical one?",
    measures: [["Time of a read that waits for 2 of 4 copies", "p50", "ms"]],
    where: { quorums: "4/2/2", operation: "get" },
    cases: [
      ["Half of the reads finish within", {}],
      ["90% finish within", {}, "p90"],
      ["99% finish within", {}, "p99"],
      ["99.9% finish within", {}, "p999"],
    ],
    answer: (half, _p90, _p99, p999) =>
      `Half of the reads finish within ${half}, and 99.9% within ${p999}.`,
  }),
  "hot-keys": ({ hotKeys, hotShare }) => {
    const hot = `${100 * Number(hotShare)}% of requests go to ${hotKeys} keys`;
    return {
      question: "Do a few very popular keys slow the store down?",
      measures: [["Mean time of a read", "mean", "ms"]],
      where: { quorums: "3/1/3", operation: "get" },
      cases: [
        ["All keys are equally popular", { keys: "uniform" }],
        ["Some keys are more popular than others", { keys: "zipfian" }],
        [hot, { keys: "hot-set" }],
      ],
      answer: (even, _some, few) => `When ${hot}, the mean time of a read ${change(even, few)}.`,
    };
  },
  "failure-rate": ({ nodes, downMs }) => ({
    question: "Do writes get through while nodes keep crashing?",
    measures: [[
      `Writes confirmed at the first try, on ${nodes} nodes that restart after ${downMs} ms`,
      "acknowledged",
      "share",
    ]],
    cases: casesOf("rate", [0, 5, 20, 50], (rate) => `${rate} crashes a second`),
    answer: (none, _few, _more, most) =>
      `With 50 crashes a second, the share of confirmed writes ${change(none, most)}.`,
  }),
  "failing-nodes": ({ nodes, n, w }) => ({
    question: "Do writes slow down when nodes are down, and others stand in?",
    measures: [[`Mean time of a write that waits for ${w} of ${n} copies`, "mean", "ms"]],
    where: { operation: "put" },
    cases: casesOf("failed", [0, 2, 4, 5], (down) => `${down} of ${nodes} nodes down`),
    answer: (none, _two, four, five) =>
      `The mean time of a write ${change(none, four)} with 4 of ${nodes} nodes down, and ${
        change(four, five)
      } with 5 down.`,
  }),
  "delta-p": () => ({
    question: "How soon after a write do reads see it?",
    measures: [[
      "Reads that see a write, if both wait for 1 of 4 copies, and a message takes about 50 ms",
      "latest",
      "percent",
    ]],
    where: { latency: "normal(50,25)", quorums: "4/1/1" },
    cases: casesOf("t", [0, 30, 60, 100], (ms) => `${ms} ms after the write is confirmed`),
    answer: (atOnce, _soon, _later, last) =>
      `In the first 100 ms, the share of reads that see the write ${change(atOnce, last)}.`,
  }),
  "latest-proportion": () => ({
    question: "Can a read find a new value that some copies still lack?",
    measures: [["Just after a write that waited for 1 of 4 copies", "latestReads", "share"]],
    where: { t: 0 },
    cases: [
      ["Copies that reply with the new value", { quorums: "4/4/1" }, "latestReplies"],
      ["Reads that find it, waiting for 2 copies", { quorums: "4/2/1" }],
      ["Reads that find it, waiting for 3 copies", { quorums: "4/3/1" }],
      ["Reads that find it, waiting for all 4", { quorums: "4/4/1" }],
    ],
    answer: (copies, _two, _three, all) =>
      `While ${copies} of the copies reply with the new value, ${all} of the reads that wait for all 4 find it.`,
  }),
  "pbs-table": ({ n }) => ({
    question: "With the delays of real systems, how long can reads be out of date?",
    measures: [[
      `Time until 99.9% of reads see a write, if both wait for 1 of ${n} copies`,
      "tVisibility",
      "ms",
    ]],
    where: { R: 1, W: 1 },
    cases: [
      ["LinkedIn’s delays, with SSDs", { profile: "LNKD-SSD" }],
      ["LinkedIn’s delays, with spinning disks", { profile: "LNKD-DISK" }],
      ["Copies in distant data centres", { profile: "WAN" }],
      ["Yammer’s delays", { profile: "YMMR" }],
    ],
    answer: (ssd, _disk, _distant, yammer) =>
      `Almost all reads see a write after ${ssd} with LinkedIn’s SSDs, and after ${yammer} with Yammer’s delays.`,
  }),
  "pbs-exponential": ({ n, r }) => ({
    question: "Are reads out of date more often when writes travel slowly?",
    measures: [[
      `Reads that see a write at once, waiting for ${r} of ${n} copies`,
      "pAtZero",
      "share",
    ]],
    cases: casesOf("wRate", [4, 1, 0.2, 0.1], (rate) => `A write takes ${1 / rate} ms to arrive`),
    answer: (fastest, _fast, _slow, slowest) =>
      `When a write’s mean delay is 10 ms instead of 0.25 ms, the share of reads that see it ${
        change(fastest, slowest)
      }.`,
  }),
  "pbs-replication": () => ({
    question: "Do more copies make reads more up to date?",
    measures: [["Reads that see a write at once, if both wait for 1 copy", "pAtZero", "share"]],
    where: { profile: "LNKD-DISK" },
    cases: casesOf("N", [2, 3, 5, 10], (n) => `${n} copies on spinning disks`),
    answer: (two, _three, _five, ten) =>
      `With 10 copies instead of 2, the share of reads that see a write at once ${
        change(two, ten)
      }.`,
  }),
  "three-ways": () => ({
    question: "Can a statistical model predict what the simulation does?",
    measures: [["Time until 99% of reads see a write", "t99", "ms"]],
    where: { latency: "LNKD-DISK" },
    cases: [
      ["Reads wait for 1 copy: predicted", { quorums: "3/1/1" }, "t99Model"],
      ["Reads wait for 1 copy: simulated", { quorums: "3/1/1" }],
      ["Reads wait for 2 copies: predicted", { quorums: "3/2/1" }, "t99Model"],
      ["Reads wait for 2 copies: simulated", { quorums: "3/2/1" }],
    ],
    answer: (predicted, simulated) =>
      `For reads that wait for 1 copy, the model predicts ${predicted}, and the simulation measures ${simulated}.`,
  }),
};
