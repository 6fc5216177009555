/** The schemas of `/faults`. `nodes/faults/fault_settings.ts` describes what the faults do. */
import * as z from "zod";
import {
  BYTES_PER_SECOND_MAX,
  CUT_MODES,
  DURATION_MS_MAX,
  type LinkFault as TimedLinkFault,
  PRIORITY_CHANGES_MAX,
} from "../faults/faults.ts";
import { MESSAGE_LEGS } from "../random/latency.ts";
import {
  checkedByHandler,
  type FieldsOf,
  flag,
  givenId,
  map,
  nodeIds,
  number,
  oneOf,
  probability,
  request,
  text,
  wholeNumber,
} from "./fields.ts";
import { DISK_SLOW_MS_MAX } from "./limits.ts";

/** The most non-members that a request may name. A launcher starts at most this many nodes. */
const STRANGERS_MAX = 100;

type Untimed<F> = F extends unknown ? Omit<F, "atMs" | "forMs" | "everyMs"> : never;

/** A scenario's link fault without its times. It lasts until `/faults` is next set or cleared. */
export type LastingLinkFault = Untimed<TimedLinkFault>;

const distinct = <S extends z.ZodType>(item: S) => z.array(item).min(1).meta({ uniqueItems: true });
const ms = (min = 0) => number().min(min).max(DURATION_MS_MAX);
const how = oneOf(CUT_MODES).describe("What happens to a message; default: drop").exactOptional();
const ends = {
  from: distinct(givenId).describe("Default: all nodes").exactOptional(),
  to: distinct(givenId).describe("Default: all nodes").exactOptional(),
  legs: distinct(oneOf(MESSAGE_LEGS)).describe("Default: all messages").exactOptional(),
};

/**
 * The fields of each kind of link fault. The type fails to compile if a kind or field is missing.
 */
const LINK_FIELDS: { [F in LastingLinkFault as F["kind"]]: FieldsOf<Omit<F, "kind">> } = {
  "loss": { probability: probability(), ...ends },
  "duplicate": { probability: probability(), withinMs: ms(), ...ends },
  "reorder": { probability: probability(), byMs: ms(), ...ends },
  "delay": { latency: text("A latency in ms").meta({ example: "uniform(0,20)" }), ...ends },
  "priorities": {
    stepMs: number("The shortest time that a message waits").min(0).max(1_000),
    changes: wholeNumber(0, PRIORITY_CHANGES_MAX),
    ...ends,
  },
  "bandwidth": { bytesPerSecond: wholeNumber(1, BYTES_PER_SECOND_MAX), ...ends },
  "clog": ends,
  "partition": {
    groups: z.array(distinct(givenId)).min(2).describe("Groups that have no node in common"),
    how,
  },
  "partition-oneway": { from: distinct(givenId), to: distinct(givenId), how },
  "flapping": { periodMs: ms(1), downMs: ms().describe("At most periodMs"), ...ends, how },
};

/**
 * The schema of a link fault, for documentation only. Nodes validate link faults with the scenario
 * parser, so that nodes and scenarios accept the same ones.
 */
export const LinkFault = z.xor(
  Object.entries(LINK_FIELDS).map(([kind, fields]) => request({ kind: oneOf([kind]), ...fields })),
) as z.ZodType as z.ZodType<LastingLinkFault, LastingLinkFault>;

const direction = oneOf(["both", "out", "in"]).describe(
  "Which calls are lost: `out`, this node's calls to them; `in`, their calls to it; or both",
);

const disk = {
  slowMs: wholeNumber(0, DISK_SLOW_MS_MAX).describe("Extra time of every access, ms"),
  failing: probability(
    "The probability that an access fails; half of the failed writes are stored anyway",
  ),
  operations: oneOf(["loads", "stores", "both"]).describe("Which accesses may fail"),
  full: flag("Every store fails"),
};

export const faultSettings = z.object({
  latency: z.string('a latency spec such as "uniform(0,20)", or null').meta({
    description: "Extra latency of messages, written as for --latency",
    example: "uniform(0,20)",
  }).nullable(),
  drop: probability("The probability that a message is lost"),
  duplicate: probability("The probability that a call is sent twice"),
  partition: z.object({ nodes: nodeIds(), direction }).nullable(),
  disk: z.object(disk),
  links: z.array(LinkFault).meta({
    description:
      "Link faults as in a scenario, without atMs and forMs. They affect the calls that this node " +
      "makes and their answers, so set them on every node",
    example: [{ kind: "loss", from: ["n1"], to: ["n2"], legs: ["W"], probability: 0.5 }],
  }),
  bytesPerSecond: wholeNumber(1, BYTES_PER_SECOND_MAX).describe(
    "The most that this node sends to each peer, in calls and answers together",
  ).exactOptional(),
});

export const Faults = faultSettings.extend({
  injected: map(number(), "How often each fault has been injected"),
});

/** Makes a field optional, and treats null as if the field had been left out. */
function nullAsAbsent<S extends z.ZodType>(schema: S) {
  const reader = z.preprocess((given) => given ?? undefined, schema.optional());
  return reader as z.ZodType as z.ZodOptional<S>;
}

export const FaultRequest = request({
  ...faultSettings.shape,
  partition: request({
    nodes: z.array(givenId, "a list of at least one other member").min(1).describe("Other members"),
    direction: direction.optional(),
  }).nullable(),
  disk: nullAsAbsent(
    request({
      ...disk,
      slowMs: nullAsAbsent(disk.slowMs),
      operations: nullAsAbsent(disk.operations),
      full: nullAsAbsent(disk.full),
    }).partial(),
  ),
  links: checkedByHandler(faultSettings.shape.links),
  strangers: nullAsAbsent(
    z.array(givenId, `a list of at most ${STRANGERS_MAX} node ids`).max(STRANGERS_MAX).describe(
      "Nodes that partition and links may name although they are not members, not yet or no longer",
    ),
  ),
}).partial();
