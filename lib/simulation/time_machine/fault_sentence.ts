/** Describes a fault in a sentence, for users who do not know the fields of a scenario file. */
import {
  CLIENTS,
  type CutMode,
  DISK_ACCESSES,
  DURATION_MS_MAX,
  type Fault,
  type Held,
  type Links,
} from "../../faults/faults.ts";
import type { MessageLeg } from "../../random/latency.ts";
import { formatSpan, listed } from "../../text/format.ts";

const LEG_NAMES: Readonly<Record<MessageLeg, string>> = {
  W: "writes",
  A: "acknowledgements",
  R: "read requests",
  S: "answers to reads",
  other: "other messages",
};

const CUTS: Readonly<Record<CutMode, string>> = {
  drop: "are lost",
  refuse: "are refused",
  hold: "are held back",
};

/**
 * Describes the beginning of a fault, in the present tense and without a full stop, like the text
 * of every mark.
 */
export function faultSentence(fault: Fault): string {
  if (!("forMs" in fault)) return whatHappens(fault);
  // A fault of the maximum duration outlasts every run, so its duration is not mentioned.
  if (fault.forMs === DURATION_MS_MAX) return capitalized(fault, whatHappens(fault));
  return `For ${formatSpan(fault.forMs)}, ${whatHappens(fault)}`;
}

/** Describes the end of a lasting fault, in the present tense and without a full stop. */
export function faultEndSentence(fault: Fault): string {
  return capitalized(fault, whatEnds(fault));
}

function capitalized(fault: Fault, text: string): string {
  return "node" in fault && text.startsWith(fault.node)
    ? text
    : text.charAt(0).toUpperCase() + text.slice(1);
}

function whatEnds(fault: Fault): string {
  if (!("forMs" in fault)) return `this is over: ${whatHappens(fault)}`;
  switch (fault.kind) {
    case "loss":
    case "clog":
    case "partition-oneway":
    case "flapping":
      return `${messages(fault)} get through again`;
    case "duplicate":
      return `${messages(fault)} no longer arrive twice`;
    case "delay":
    case "reorder":
    case "priorities":
    case "bandwidth":
      return `new ${messages(fault)} travel at their usual speed again`;
    case "hold":
      return `${heldThing(fault)} is no longer held back`;
    case "partition":
      return "the network is no longer split";
    case "pause":
      return `${fault.node} continues after its pause`;
    case "slow-node":
      return `${fault.node} works at its usual speed again`;
    case "disk-slow":
    case "disk-failing":
      return `the disk of ${fault.node} works as usual again`;
    case "disk-full":
      return `the disk of ${fault.node} has room again`;
    case "key-limit":
      return `${fault.node} takes new keys again`;
    case "unmount":
      return `${fault.node} restarts with its own disk`;
    case "clock-skew":
      return `the clock of ${fault.node} is no longer ${fault.byMs < 0 ? "behind" : "ahead"}`;
  }
}

function whatHappens(fault: Fault): string {
  switch (fault.kind) {
    case "loss":
      return `${messages(fault, fault.probability)} are lost`;
    case "duplicate":
      return `${messages(fault, fault.probability)} arrive twice`;
    case "reorder":
      return `${messages(fault, fault.probability)} are up to ${formatSpan(fault.byMs)} late`;
    case "delay": {
      const ms = Number(fault.latency);
      const delay = Number.isNaN(ms) ? `a random time, ${fault.latency} ms` : formatSpan(ms);
      return `${messages(fault)} are delayed by ${delay}`;
    }
    case "priorities":
      return `${messages(fault)} are faster on some links than on others`;
    case "bandwidth":
      return `${messages(fault)} are limited to ${fault.bytesPerSecond} bytes a second`;
    case "clog":
      return `${messages(fault)} ${CUTS.hold}`;
    case "partition": {
      const sides = listed(fault.groups.map((ids) => `{${ids.join(", ")}}`));
      return `the network is split into ${sides}: messages between them ${CUTS[fault.how]}`;
    }
    case "partition-oneway":
      return `${messages(fault)} ${CUTS[fault.how]}`;
    case "flapping":
      return `${messages(fault)} ${CUTS[fault.how]} during ${formatSpan(fault.downMs)} of every ` +
        formatSpan(fault.periodMs);
    case "crash":
      return fault.downMs === DURATION_MS_MAX
        ? `${fault.node} crashes`
        : `${fault.node} crashes and is down for ${formatSpan(fault.downMs)}`;
    case "kill":
      return `${fault.node} loses power and is down for ${formatSpan(fault.downMs)}`;
    case "restart":
      return `${fault.node} restarts`;
    case "pause":
      return `${fault.node} is paused`;
    case "slow-node":
      return `${fault.node} needs ${formatSpan(fault.stepMs)} for every event`;
    case "wipe":
      return `${fault.node} loses its disk, and is down for at least ${formatSpan(fault.downMs)}`;
    case "restore": {
      const partOf = fault.name ? `, as part of "${fault.name}"` : "";
      return `${fault.node} stops and comes back after ${formatSpan(fault.downMs)} with a backup ` +
        `from ${formatSpan(fault.agoMs)} earlier${partOf}`;
    }
    case "revert":
      return `${fault.node} is put back, with its memory, to a snapshot from ` +
        `${formatSpan(fault.agoMs)} earlier`;
    case "disk-slow":
      return `the disk of ${fault.node} takes ${rounded(fault.factor)} times as long`;
    case "disk-failing": {
      const accesses = fault.operations === "both" ? "loads and stores" : fault.operations;
      return `${share(fault.probability)}${accesses} fail on the disk of ${fault.node}`;
    }
    case "disk-full":
      return `the disk of ${fault.node} is full`;
    case "key-limit":
      return `${fault.node} is at its limit of keys`;
    case "unmount":
      return `${fault.node} runs on an empty directory, as its disk is not mounted`;
    case "hold":
      return `${heldThing(fault)} is held back`;
    case "repair":
      return `An operator asks ${fault.node} to compare its data with the other owners`;
    case "accept-loss":
      return "An operator accepts the loss of the ranges that are lost or in doubt";
    case "disk-corrupt": {
      const { records, node } = fault;
      const subject = records === 1 ? "A record becomes" : `Up to ${records} records become`;
      return `${subject} unreadable on the disk of ${node}`;
    }
    case "clock-skew":
      return `the clock of ${fault.node} is ${formatSpan(Math.abs(fault.byMs))} ` +
        (fault.byMs < 0 ? "behind" : "ahead");
    case "clock-jump":
      return `The clock of ${fault.node} jumps ${fault.byMs < 0 ? "back" : "forward"} by ` +
        formatSpan(Math.abs(fault.byMs));
    case "join":
      return `${fault.node} begins to join the cluster`;
    case "leave":
      return `${fault.node} begins to leave the cluster`;
    case "remove":
      return fault.alive === true
        ? `An operator asks to remove ${fault.node}, which is still running`
        : `${fault.node} dies for good and is removed${fault.force ? " by force" : ""}`;
    case "replace":
      return `${fault.node} dies for good, and ${fault.by} takes its place`;
    case "return":
      return `${fault.node} asks to join again after its removal`;
  }
}

function heldThing({ node, what, answer, peer, key }: Held): string {
  const isAccess = DISK_ACCESSES.some((access) => access === what);
  const where = isAccess ? `on the disk of ${node}` : `from ${node} to ${peer ?? "a peer"}`;
  const about = key === undefined ? "" : ` of ${key}`;
  return `${answer ? "the answer to " : ""}one ${what}${about} ${where}`;
}

function messages({ from, to, legs }: Links, probability = 1): string {
  const kinds = legs === undefined ? "messages" : listed(legs.map((leg) => LEG_NAMES[leg]));
  const end = (word: string, ids?: readonly string[]) =>
    ids === undefined
      ? ""
      : ` ${word} ${listed(ids.map((id) => id === CLIENTS ? "the clients" : id))}`;
  return share(probability) + kinds + (end("from", from) + end("to", to) || " between nodes");
}

const share = (probability: number) =>
  probability === 1 ? "" : `${rounded(100 * probability)}% of `;

const rounded = (value: number) => Number(value.toPrecision(4));
