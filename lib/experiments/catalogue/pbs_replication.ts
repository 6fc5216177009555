/** Reproduces section 5.7 of the PBS paper: how more replicas affect staleness at R = W = 1. */
import { integer, integers, latencies } from "../../config/parameters.ts";
import { parseLegs } from "../../random/latency.ts";
import { WARS_N_MAX } from "../../wars/wars.ts";
import { checkAtLeast, defineExperiment, numberIn, rounded, type Row } from "../experiment.ts";
import { trendChecks } from "./trend.ts";
import { shareSlack, TRIALS_BOUNDS, warsTrials } from "./wars_trials.ts";

const ONE = { r: 1, w: 1 } as const;

export const PBS_REPLICATION = defineExperiment({
  name: "pbs-replication",
  title: "More copies, more staleness",
  question: "At R = W = 1, how does each further copy affect the freshness of reads?",
  reproduces: "PBS (VLDB 2012), section 5.7: the sweep over N",
  engines: ["model"],
  parameters: {
    profiles: latencies({
      default: ["LNKD-SSD", "LNKD-DISK", "YMMR", "WAN"],
      about: "latencies to study, by name or as specs",
    }),
    replicas: integers({
      default: [2, 3, 5, 8, 10],
      least: 1,
      most: WARS_N_MAX,
      about: "values of N",
    }),
    trials: integer({
      default: 1_000_000,
      ...TRIALS_BOUNDS,
      about: "number of Monte Carlo trials",
    }),
  },
  varies: "N and the latency profile, at R = W = 1",
  reading:
    "At R = W = 1, a write is answered by its fastest owner, and a read by its own fastest. With more owners, these two are less often the same. The first plot shows reads that begin when the write is answered. The second shows the tail: the time until 99.9% of reads see the write.",
  columns: {
    profile: "the latency profile",
    N: "copies of each key",
    pAtZero: "share of reads that see a write if they begin when it is answered",
    t999: "ms until 99.9% of reads see it",
  },
  plots: [
    {
      name: "p-at-zero",
      title: "Reads that see the write at once, by N",
      from: "rows",
      mark: "line",
      x: "N",
      y: "pAtZero",
      color: "profile",
      xLabel: "N",
      yLabel: "share of reads",
      yDomain: [0, 1],
    },
    {
      name: "t-visibility",
      title: "Time until 99.9% of reads see the write, by N",
      from: "rows",
      mark: "line",
      x: "N",
      y: "t999",
      color: "profile",
      xLabel: "N",
      yLabel: "ms",
      yScale: "log",
    },
  ],
  points: ({ profiles, replicas }) =>
    profiles.flatMap((profile) => replicas.map((n) => ({ profile, n }))),
  run({ profile, n }, { trials }, context) {
    const legs = parseLegs(profile);
    const tally = warsTrials({ n, legs, coordinator: "proxy", pairs: [ONE] }, trials, context);
    const row: Row = {
      profile,
      N: n,
      pAtZero: rounded(tally.pConsistent(ONE, 0)),
      t999: rounded(tally.tVisibilityMs(ONE, 0.999)),
    };
    return { rows: [row] };
  },
  claims: {
    "share of reads that are fresh at once, as N grows": "two values of “replicas”",
    "fall of that share": "LNKD-DISK or WAN, and “replicas” from at most 3 to twice as many",
  },
  checks({ rows, values }) {
    return values.profiles.flatMap((profile) => {
      const ofProfile = rows.filter((row) => row.profile === profile)
        .toSorted((a, b) => numberIn(a, "N") - numberIn(b, "N"));
      const shares = ofProfile.map((row) => numberIn(row, "pAtZero"));
      const name = `${profile}: share of reads that are fresh at once, as N grows`;
      const slack = shareSlack(values.trials);
      const trend = trendChecks(name, shares, "never rises", slack);
      // A real fall is required only for LNKD-DISK and WAN. With the other profiles nearly every
      // read is fresh, whatever N is.
      const few = Math.min(...values.replicas);
      const many = Math.max(...values.replicas);
      if (!["LNKD-DISK", "WAN"].includes(profile) || few > 3 || many < 2 * few) return trend;
      const fall = (shares[0] as number) - (shares.at(-1) as number);
      return [...trend, checkAtLeast(`${profile}: fall of that share`, fall, rounded(slack, 2))];
    });
  },
});
