/**
 * The input of the `choose` command: the network, the load, and the targets that a cluster must
 * meet.
 */
import {
  choice,
  decimal,
  integer,
  latency,
  ParameterError,
  readParameters,
  type Values,
} from "../config/parameters.ts";
import { forAllMessages, parseLegs, SpecError } from "../random/latency.ts";

/** The failures that a user can ask a cluster to survive, from the mildest to the worst. */
export const FAILURES = ["none", "node", "zone"] as const;
export type Failure = typeof FAILURES[number];

const SPEC = "ms such as 2, a spec such as exp(0.5), or a profile such as LNKD-DISK";
const P99 = decimal({ default: 1, least: 0.001, most: 600_000, about: "" });

/**
 * Defines a parameter for a one-way latency that applies to every message. It may be left empty
 * only if its default is empty.
 */
function oneWay(usual: string, about: string) {
  const spec = latency({ default: usual, about });
  const parse = (text: string) => text.trim() === "" && usual === "" ? "" : spec.parse(text.trim());
  return { ...spec, allowed: SPEC, parse };
}

function share(usual: number, about: string) {
  const parse = (text: string): number => {
    const value = Number(text.trim().replace(/^([\d.]+)\s*%$/, "$1e-2") || NaN);
    if (value >= 0 && value <= 1) return value;
    throw new ParameterError(
      `must be a number from 0 to 1, or a percentage such as 99.9%: it is '${text}'`,
    );
  };
  const allowed = "a share such as 0.9 or 90%";
  return { about, default: usual, allowed, input: { kind: "text" } as const, parse };
}

function count(usual: number, most: number, about: string) {
  return integer({ default: usual, least: 1, most, about });
}

export const QUESTION = {
  latency: oneWay("LNKD-SSD", "one way between two nodes of a zone"),
  zones: count(1, 9, "zones that the nodes are spread over"),
  zoneLatency: oneWay("", "one way between two zones; without it, the same as inside a zone"),
  rate: count(1_000, 1e9, "gets and puts a second, of all clients together"),
  puts: share(0.5, "the share of the requests that are puts"),
  routing: choice(["any", "owners"], {
    default: "any",
    about: "whom clients ask: any node, or an owner of the key, as the client library can",
  }),
  nodeRate: count(
    2_000,
    1e7,
    "requests a second that one node sustains: the highest rate of a 3/2/2 cluster, divided by its nodes",
  ),
  keys: count(100_000, 1e12, "keys to store"),
  nodeKeys: count(2_000_000, 1e10, "keys that one node holds: about 500,000 for each GiB"),
  p99Ms: {
    about: "the time within which 99% of gets and of puts end, in calm; without it, no limit",
    default: "",
    allowed: "a time in ms",
    input: { kind: "text" } as const,
    parse: (text: string): string => text.trim() === "" ? "" : `${P99.parse(text)}`,
  },
  fresh: share(
    0.99,
    "the share of reads that see a write just acknowledged, in calm; 1 is no stale read",
  ),
  survive: choice(FAILURES, {
    default: "node",
    about: "what may be lost with its disks, while no write is lost and every request is served",
  }),
};

export type Question = Values<typeof QUESTION>;

/**
 * Returns the given parameters with `zones` set to three if the user has not set it, but has asked
 * to survive a zone or given a latency between zones.
 */
export function withZones(given: Readonly<Record<string, string>>): Record<string, string> {
  const isMeant = given["survive"] === "zone" || (given["zoneLatency"] ?? "") !== "";
  return { ...isMeant && { zones: "3" }, ...given };
}

/** Parses the parameters of `choose`. Throws `ParameterError` if one is invalid. */
export function readQuestion(given: Readonly<Record<string, string>>): Question {
  const question = readParameters(QUESTION, given);
  latencyOf(question);
  return question;
}

/**
 * Combines the latency inside a zone and the one between zones into one spec for all messages.
 * Throws `ParameterError` if they cannot be combined.
 */
export function latencyOf({ latency, zones, zoneLatency }: Question): string {
  const far = zones === 1 || zoneLatency === "" ? "" : `;far=${zoneLatency}`;
  try {
    const spec = forAllMessages(latency.replace(/;$/, "")) + far;
    parseLegs(spec);
    return spec;
  } catch (error) {
    if (!(error instanceof SpecError)) throw error;
    const name = far === "" ? "latency" : "zoneLatency";
    throw ParameterError.of(name, `does not fit into a spec for every message: ${error.reason}`);
  }
}

/**
 * Returns true if the failure takes out this node. Node i is in the zone i mod `zones`, and a
 * failure hits the first node or the first zone.
 */
export function isLost(node: number, failure: Failure, zones: number): boolean {
  return failure === "zone" ? node % zones === 0 : failure === "node" && node === 0;
}

/** The flag of the `choose` command for each parameter. */
export const FLAGS: Readonly<Record<keyof Question, string>> = {
  latency: "--latency <spec>",
  zones: "--zones <count>",
  zoneLatency: "--zone-latency <spec>",
  rate: "--rate <ops>",
  puts: "--puts <share>",
  routing: "--routing <whom>",
  nodeRate: "--node-rate <ops>",
  keys: "--keys <count>",
  nodeKeys: "--node-keys <count>",
  p99Ms: "--p99 <ms>",
  fresh: "--fresh <share>",
  survive: "--survive <failure>",
};

export function flagOf(name: string | null): string {
  return FLAGS[name as keyof Question]?.split(" ")[0] ?? "";
}
