/** Formats a replica's effects as text for the golden transcripts. */
import { describeDownCause } from "../../lib/dynamo/gossip/down_cause.ts";
import type { Effect } from "../../lib/dynamo/types/events.ts";
import type { Observation } from "../../lib/dynamo/types/observations.ts";
import {
  describeReply,
  describeRequest,
  describeSiblings,
} from "../../lib/simulation/report/describe.ts";
import { plural } from "../../lib/text/format.ts";

export function describeEffect(effect: Effect): string {
  switch (effect.kind) {
    case "call":
      return `→ ${effect.to}: ${describeRequest(effect.request)}`;
    case "respond":
      return `answers: ${describeReply(effect.reply)}`;
    case "load":
      return `load ${effect.key}`;
    case "store":
      return `store ${effect.record.key}: ${describeSiblings(effect.record.siblings)}` +
        (effect.record.hintFor ?? []).map((hint) => `, hint for ${hint.node}`).join("");
    case "remove":
      return `remove ${effect.key}`;
    case "scan-hints":
      return `scan hints for ${effect.target}`;
    case "save":
      return "save membership";
    case "save-disk-state":
      return `save disk state: ${effect.state.condition}, start ${effect.state.incarnation}`;
    case "timer":
      return "set timer";
    case "emit":
      return `observes: ${describeObservation(effect.observation)}`;
    default:
      return effect.kind;
  }
}

function describeObservation(observation: Observation): string {
  const { type } = observation;
  switch (observation.type) {
    case "request":
      return `${observation.method} ${observation.key} done, ${observation.outcome}`;
    case "forward":
    case "read-repair":
      return `${type} of ${observation.key} to ${observation.to}`;
    case "siblings":
      return `${observation.count} siblings of ${observation.key}`;
    case "silent":
      return `${observation.peer} does not answer for ${observation.key}`;
    case "call-failed":
      return `call to ${observation.to} failed (${observation.method}): ${observation.reason}`;
    case "node-down": {
      const cause = describeDownCause(observation.cause, observation.phi);
      return `${observation.peer} is believed down: ${cause}`;
    }
    case "node-up":
      return `${observation.peer} is up again`;
    case "hint-stored":
      return `hint kept for ${observation.for}: ${observation.key}`;
    case "hint-delivered":
      return `hint for ${observation.for} delivered to ${observation.to}: ${observation.key}`;
    case "member":
      return `status of ${observation.member}: ${observation.memberStatus}`;
    case "range-taken": {
      const keys = plural(observation.keys, "key");
      return `range taken over from ${observation.from ?? "nobody"}, ${keys} copied`;
    }
    case "range-moved": {
      const from = observation.from ?? "nobody";
      const to = observation.to ?? "nobody";
      return `range register advanced: from ${from} to ${to}`;
    }
    case "reaped":
      return `tombstone reaped: ${observation.key}`;
    case "recovering":
      return `its disk was ${observation.cause}: it recovers`;
    case "old-directory":
      return "its disk was removed from the cluster: it needs an empty one";
    case "disk-outdated":
      return "its disk is older than the last reaping: " +
        (observation.refillable ? "it is set aside" : "no other owner can refill it");
    case "dot-reused":
      return `two versions under one dot: ${observation.key}`;
    case "reverted":
      return "it was reverted with its memory: it starts again";
    case "caught-up":
      return "its disk has all that the other owners hold";
    case "anti-entropy":
      return `trees compared with ${observation.peer}: ${observation.rangesDiffering} of ` +
        `${plural(observation.ranges, "range")} differed, ` +
        `${plural(observation.keysRepaired, "key")} repaired`;
    default: {
      const { type: _type, ...rest } = observation;
      const fields = Object.entries(rest).map(([name, value]) => `${name} ${value}`);
      return `${type} ${fields.join(", ")}`;
    }
  }
}
