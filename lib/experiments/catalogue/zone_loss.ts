/**
 * Measures which writes are lost, and which requests are still served, when one of three zones is
 * destroyed. It varies the quorums and the placement of replicas.
 */
import {
  choices,
  integer,
  latency,
  quorums,
  quorumsOf,
  requireNodes,
} from "../../config/parameters.ts";
import { clusterConfig } from "../../dynamo/types/config.ts";
import { legDelayMs, MESSAGE_LEGS, parseLegs } from "../../random/latency.ts";
import { SeededRandom } from "../../random/seeded.ts";
import { plural } from "../../text/format.ts";
import {
  checkAtLeast,
  checkAtMost,
  checkIf,
  defineExperiment,
  numberIn,
  rounded,
  type Row,
  type SummaryPart,
} from "../experiment.ts";
import { percentRange, rankedBy } from "./sentences.ts";
import {
  PLACEMENTS,
  QUORUM_KINDS,
  SITUATIONS,
  type Variant,
  ZoneLossTrial,
  ZONES,
} from "./zone_loss_trial.ts";

const plot = (name: string, title: string, y: string) =>
  ({
    name,
    title,
    from: "figures",
    mark: "dot",
    x: "quorums",
    y,
    color: "placement, quorum",
    facet: "situation",
    xScale: "point",
    xLabel: "N/R/W",
    yLabel: "%",
  }) as const;

export const ZONE_LOSS = defineExperiment({
  name: "zone-loss",
  title: "The loss of a zone",
  question:
    "When one of three zones is destroyed, which writes are lost, and what is still served?",
  reproduces: "no published figure; the claim is from Dynamo (SOSP 2007), section 4.6",
  engines: ["simulated"],
  parameters: {
    situations: choices(SITUATIONS, { default: SITUATIONS, about: "what precedes the loss" }),
    quorums: quorums({ default: ["3/1/1", "3/2/2", "3/1/3", "5/3/3"], about: "N/R/W" }),
    nodesPerZone: integer({ default: 3, least: 1, most: 30, about: "nodes in each zone" }),
    latency: latency({ default: "exp(1)", about: "of messages between nodes" }),
    writes: integer({
      default: 1_000,
      least: 10,
      most: 100_000,
      about: "puts in the 10 s before the loss; as many puts and gets follow it",
    }),
  },
  varies: "what precedes the loss, N/R/W, whether the ring knows the zones, and the kind of quorum",
  reading:
    "Clients write new keys at any running node for 10 s. Then one zone is destroyed with its disks, and for 10 s clients write new keys and read the acknowledged ones. In the situation sudden, all is well until then. In node-down, one node of another zone is down throughout. In cut-off, the zone cannot reach the others during the first 10 s, but clients still reach it. A write is lost if no remaining disk has it. A write that is in one zone when it is acknowledged is at risk only until a further copy arrives elsewhere. Each row has a ring of its own, and where zones are unknown, the losses differ much from ring to ring. Read repair and anti-entropy are off, and nobody removes the dead nodes.",
  columns: {
    situation: "what precedes the loss",
    quorums: "N/R/W",
    placement: "whether the ring knows the zones",
    quorumKind: "strict, or sloppy with stand-ins",
    acknowledged: "puts from before the loss that were acknowledged",
    inOneZone: "of these, puts with all copies in one zone when acknowledged",
    lost: "acknowledged puts that no remaining disk has",
    getsServed: "gets after the loss that return the value, %",
    getsEmpty: "gets after the loss that wrongly find nothing, %",
    putsServed: "puts after the loss that succeed, %",
  },
  plots: [
    plot("lost", "Acknowledged writes that are lost", "lost"),
    plot("gets", "Gets that return the value after the loss", "getsServed"),
    plot("puts", "Puts that succeed after the loss", "putsServed"),
  ],
  validate({ quorums, nodesPerZone }) {
    requireNodes(quorums, ZONES * nodesPerZone);
  },
  points: ({ situations, quorums }): Variant[] =>
    situations.flatMap((situation) =>
      quorums.flatMap((quorums) =>
        PLACEMENTS.flatMap((placement) =>
          QUORUM_KINDS.map((quorumKind) => ({ situation, quorums, placement, quorumKind }))
        )
      )
    ),
  run(variant, values, { seed, random }) {
    const row: Row = { ...variant, ...new ZoneLossTrial(variant, values, seed, random).run() };
    const { situation, quorums, placement, quorumKind } = variant;
    const { getsServed = null, putsServed = null } = row;
    const line = { "placement, quorum": `${placement}, ${quorumKind}` };
    const figures = [{
      situation,
      quorums,
      ...line,
      lost: lostPercent(row),
      getsServed,
      putsServed,
    }];
    return { rows: [row], series: { figures } };
  },
  claims: {
    "strict quorums lose no write":
      "an acknowledged write with W above the copies that one zone can have",
    "sloppy quorums lose no write": "an acknowledged write with W above nodesPerZone",
    "strict gets return the value":
      "the situation sudden, and quorums with R + W > N of which R owners remain",
    "puts succeed if W owners remain":
      "the situation sudden, and a W that the remaining nodes can meet",
  },
  checks({ rows, values: { nodesPerZone, latency } }) {
    const checks: ReturnType<typeof checkIf>[] = [];
    const check = (claim: string, column: string, applies: (variant: Case) => boolean) => {
      const figures = rows.filter((row) => applies(caseOf(row, nodesPerZone)))
        .filter((row) => column === "putsServed" || row.acknowledged !== 0)
        .map((row) => numberIn(row, column));
      if (figures.length === 0) return;
      const served = checkAtLeast(claim, Math.min(...figures), 100, "%");
      checks.push(
        column === "lost"
          ? checkAtMost(claim, Math.max(...figures), 0, "writes")
          : checkIf(served.passed || isTimely(latency), served, "a latency well below the timeout"),
      );
    };
    check(
      "strict quorums lose no write if W is more than a zone's copies",
      "lost",
      ({ quorumKind, w, inZoneMax }) => quorumKind === "strict" && w > inZoneMax,
    );
    check(
      "sloppy quorums lose no write if W is more than a zone's nodes",
      "lost",
      ({ quorumKind, w }) => quorumKind === "sloppy" && w > nodesPerZone,
    );
    check(
      "after a sudden loss, strict gets return the value if R + W > N and R owners remain",
      "getsServed",
      ({ situation, quorumKind, n, r, w, inZoneMax }) =>
        situation === "sudden" && quorumKind === "strict" && r + w > n && r <= n - inZoneMax,
    );
    check(
      "after a sudden loss, puts succeed if W owners remain, or W nodes under sloppy quorums",
      "putsServed",
      ({ situation, quorumKind, n, w, inZoneMax }) =>
        situation === "sudden" &&
        w <= (quorumKind === "strict" ? n - inZoneMax : (ZONES - 1) * nodesPerZone),
    );
    return checks;
  },
  answer,
  summary: (rows, { writes }) => rows.length === 0 ? [] : [losses(rows, writes)],
});

/**
 * Returns true if the latency is low enough that no request should time out. A forward and a quorum
 * take four messages, which must leave half the timeout for waiting on dead nodes.
 */
function isTimely(latency: string): boolean {
  const legs = parseLegs(latency);
  const random = SeededRandom.from("timely");
  const delays = MESSAGE_LEGS.flatMap((leg) =>
    Array.from({ length: 1_000 }, () => legDelayMs(legs, leg, random, false))
  );
  return 4 * Math.max(...delays) <= clusterConfig().timeoutMs / 2;
}

type Case = ReturnType<typeof caseOf>;

/**
 * Returns the settings of a row, plus `inZoneMax`: the most owners of one key that a single zone
 * can have.
 */
function caseOf(row: Row, nodesPerZone: number) {
  const { situation, placement, quorumKind } = row;
  const { n, r, w } = quorumsOf(`${row.quorums}`);
  const placed = placement === "by zone" ? Math.ceil(n / ZONES) : n;
  return { situation, quorumKind, n, r, w, inZoneMax: Math.min(placed, nodesPerZone) };
}

/**
 * Returns the percentage of acknowledged writes that were lost. Returns null if no write was
 * acknowledged, so that such a run does not look lossless.
 */
function lostPercent(row: Row): number | null {
  if (row.acknowledged === 0) return null;
  return rounded(100 * numberIn(row, "lost") / numberIn(row, "acknowledged"), 3);
}

const nameOf = (row: Row) => `${row.quorums} ${row.quorumKind}, ${row.placement}`;

/**
 * Groups the rows by setting (quorums and placement), and returns each setting's worst figures over
 * all situations.
 */
function settingsOf(rows: readonly Row[], writes: number) {
  return [...Map.groupBy(rows, nameOf)].map(([name, own]) => {
    const least = (column: string) => Number(rankedBy(own, column)[0]?.[column] ?? 0);
    const before = rounded(100 * least("acknowledged") / writes);
    return { name, own, before, gets: least("getsServed"), puts: least("putsServed") };
  });
}

function answer(
  rows: readonly Row[],
  { situations, writes }: { readonly situations: readonly string[]; readonly writes: number },
): string {
  const settings = settingsOf(rows, writes);
  const withPercents = rows.map((row) => ({ ...row, percent: lostPercent(row) }));
  const worst = rankedBy(withPercents, "percent").at(-1);
  if (worst === undefined) {
    return "No write was acknowledged. So this run cannot tell what is lost.";
  }
  const lossless = settings.filter(({ own }) => own.every(({ lost }) => lost === 0));
  const losers = `${settings.length - lossless.length} of ${plural(settings.length, "setting")}`;
  const atWorst = worst.lost === 0
    ? ""
    : `, at worst ${worst.percent}% (“${nameOf(worst)}” in the situation ${worst.situation})`;
  const losing = `${losers} lost acknowledged writes${atWorst}.`;
  // The best setting must have had every write in two zones when it was acknowledged. A write that
  // was in only one zone survived by luck.
  const [best] = lossless.filter(({ own, before, puts }) =>
    own.length === situations.length && before > 0 && puts > 0 &&
    own.every(({ inOneZone }) => inOneZone === 0)
  ).toSorted((a, b) => Math.min(b.gets, b.puts) - Math.min(a.gets, a.puts));
  if (best === undefined) {
    return `${losing} No setting was seen, in every situation, to acknowledge writes, to have each in two zones by then, and to take new ones after the loss.`;
  }
  const [before, gets, puts] = [best.before, best.gets, best.puts].map((each) =>
    percentRange(each)
  );
  return `${losing} “${best.name}” lost none, and had each write in two zones when it acknowledged it. ` +
    `At worst, it acknowledged ${before} of the puts before the loss, and served ${gets} of the gets and ${puts} of the puts after it.`;
}

function losses(rows: readonly Row[], writes: number): SummaryPart {
  return {
    title: "What the loss costs",
    text: "A dash means that no write was acknowledged, or that the situation was not run.",
    rows: settingsOf(rows, writes).map(({ name, own, before, gets, puts }) => ({
      "N/R/W, quorum, placement": name,
      ...Object.fromEntries(
        own.map((row) => [`writes lost in ${row.situation}, %`, lostPercent(row)]),
      ),
      "puts acknowledged before the loss at worst, %": before,
      "gets served at worst, %": own.some(({ getsServed }) => getsServed !== null) ? gets : null,
      "puts served at worst, %": puts,
    })),
  };
}
