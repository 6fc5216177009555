/**
 * Describes messages and events in words for a learner. Messages that carry values or Merkle hashes
 * have their own wording here. The others read as in a trace (`report/describe.ts`).
 */
import type { ClientReply, ClientRequest } from "../../dynamo/types/client_messages.ts";
import type { Event } from "../../dynamo/types/events.ts";
import type { ListReply, ListRequest } from "../../dynamo/types/listing.ts";
import type { PeerReply, PeerRequest } from "../../dynamo/types/peer_messages.ts";
import { plural } from "../../text/format.ts";
import { describeContent, describeEvent } from "../report/describe.ts";
import type { RecordedMessage, RecordedStep } from "./recorder.ts";
import type { ValueNames } from "./value_names.ts";
import type { Caveat } from "../../dynamo/types/records.ts";

const CAVEATS: Readonly<Record<Caveat, string>> = {
  lost: "its range is lost or in doubt",
  damaged: "it was damaged",
  full: "I have no room for new keys",
};

type Request = ClientRequest | ListRequest | PeerRequest;
type Reply = ClientReply | ListReply | PeerReply;
/**
 * Two descriptions of a message: a label that is short enough to stand beside an arrow, and a
 * sentence.
 */
type Words = readonly [label: string, sentence: string];

const LISTED_MAX = 6;

/**
 * Returns a few words that label the message in a drawing; empty for background messages such as
 * gossip.
 */
export function messageLabel(message: RecordedMessage, valueNames: ValueNames): string {
  return wordsOf(message.content, requestBehind(message), valueNames)?.[0] ?? "";
}

export function messageSentence(message: RecordedMessage, valueNames: ValueNames): string {
  return wordsOf(message.content, requestBehind(message), valueNames)?.[1] ??
    describeContent(message.content);
}

/** Describes the event that a node handled in this step. */
export function stepSentence({ event, cause }: RecordedStep, valueNames: ValueNames): string {
  const carrier = cause !== null && "sentBy" in cause ? cause : null;
  const sentenceFor = (content: unknown) =>
    wordsOf(content, carrier === null ? null : requestBehind(carrier), valueNames)?.[1];
  return eventSentence(event, sentenceFor, valueNames) ?? describeEvent(event);
}

function eventSentence(
  event: Event,
  sentenceFor: (content: unknown) => string | undefined,
  valueNames: ValueNames,
): string | undefined {
  const withLead = (lead: string, text: string | undefined) => text && `${lead}: ${text}`;
  switch (event.kind) {
    case "client":
      return withLead("a client asks", sentenceFor(event.request));
    case "peer":
      return withLead(`${event.from} asks`, sentenceFor(event.request));
    case "reply":
      return withLead("gets the answer", sentenceFor(event.reply));
    case "loaded":
      return `loaded ${valueNames.inWords(event.record?.siblings ?? [])} from its disk`;
    default:
      return undefined;
  }
}

/** Returns the request that this message answers, or null if it is not a reply between nodes. */
function requestBehind({ about }: RecordedMessage): Request | null {
  return typeof about === "object" ? about : null;
}

function isRequest(content: unknown): content is Request {
  return typeof content === "object" && content !== null && "method" in content;
}

function wordsOf(content: unknown, asked: Request | null, valueNames: ValueNames): Words | null {
  if (isRequest(content)) return requestWords(content, valueNames);
  const isReply = typeof content === "object" && content !== null && "status" in content;
  return isReply ? replyWords(content as Reply, asked, valueNames) : null;
}

function requestWords(request: Request, valueNames: ValueNames): Words | null {
  switch (request.method) {
    case "get":
      return [`get ${request.key}`, `get ${request.key}`];
    case "put":
    case "delete": {
      const value = request.method === "put" ? valueNames.inWords([request]) : null;
      const context = request.context === null
        ? "without a context"
        : "with the context of what the client has seen";
      return value === null
        ? [`delete ${request.key}`, `delete ${request.key}, ${context}`]
        : [`put ${value}`, `put ${value} into ${request.key}, ${context}`];
    }
    case "list":
      return [`list ${request.prefix}*`, `list a page of ${keysWith(request.prefix)}`];
    case "replica.list":
      return [`list ${request.prefix}*`, `send your ${keysWith(request.prefix)}, from one range`];
    case "forward": {
      const [label = "forward", sentence = ""] = requestWords(request.request, valueNames) ?? [];
      return [label, `coordinate this request: ${sentence}`];
    }
    case "replica.get":
      return request.purpose === "repair"
        ? [`fetch ${request.key}`, `send your record of ${request.key}, for repair`]
        : [`read ${request.key}`, `send your record of ${request.key}`];
    case "replica.put": {
      const { key, hintFor, purpose } = request;
      const value = valueNames.inWords(request.siblings);
      const store = `store ${value} as ${key}`;
      if (hintFor !== undefined) {
        return [`hint for ${hintFor}: ${value}`, `${store}, with a hint that it is for ${hintFor}`];
      }
      if (purpose === "handoff") return [`hand over ${value}`, `${store}: it was kept for you`];
      if (purpose === "repair") return [`repair ${key}: ${value}`, `${store}, to repair your copy`];
      return [`store ${value}`, store];
    }
    case "range.keys":
      return ["list a range", "list the keys of a range, so that I can copy what I lack"];
    case "tree.roots": {
      const roots = plural(request.roots.length, "Merkle root");
      return [`compare ${roots}`, `compare ${roots} of our common ranges with yours (hashes only)`];
    }
    case "tree.children": {
      const { range, level, nodes } = request;
      const what = level === 0
        ? "the root differs"
        : `${differ("branch", "branches", nodes)} at level ${level}`;
      return [
        `range ${range}: ${what}`,
        `in the Merkle tree of range ${range}, ${what}: send the hashes below`,
      ];
    }
    case "tree.keys": {
      const what = differ("leaf", "leaves", request.leaves);
      return [
        `range ${request.range}: ${what}`,
        `in the Merkle tree of range ${request.range}, ${what}: list the keys there`,
      ];
    }
    default:
      return null;
  }
}

function replyWords(reply: Reply, asked: Request | null, valueNames: ValueNames): Words | null {
  const ofRange = asked !== null && "range" in asked ? ` of range ${asked.range}` : "";
  switch (reply.status) {
    case "read": {
      const value = valueNames.inWords(reply.siblings);
      return [value, `the read found ${value}`];
    }
    case "record": {
      const value = valueNames.inWords(reply.siblings);
      const ofKey = asked?.method === "replica.get" ? ` of ${asked.key}` : "";
      const caveat = reply.doubt === undefined ? "" : `, but ${CAVEATS[reply.doubt]}`;
      return [value, `my record${ofKey} holds ${value}${caveat}`];
    }
    case "listed":
      return [plural(reply.keys.length, "key"), pageInWords(reply)];
    case "slice": {
      const keys = listed(reply.entries.map(([key]) => key)) || "none";
      return [
        plural(reply.entries.length, "record"),
        `my matching keys there, including deleted ones: ${keys}`,
      ];
    }
    case "written":
      return ["written", describeContent(reply)];
    case "stored":
      return ["stored", "stored"];
    case "forwarded":
      return replyWords(reply.reply, null, valueNames);
    case "roots":
      return rootsWords(reply.differing, asked);
    case "tree": {
      const count = reply.children.flat().filter((hash) => hash !== "").length;
      const hashes = plural(count, "hash", "hashes");
      return [
        hashes + ofRange,
        `${hashes} from the next level of the Merkle tree${ofRange} (hashes only)`,
      ];
    }
    case "keys": {
      const keys = listed(reply.keys.map(([key]) => key));
      return keys === ""
        ? ["no keys", "I have no keys there"]
        : [`hashes of ${keys}`, `my keys there, each with a hash but without its value: ${keys}`];
    }
    case "error":
      return [reply.error.code, describeContent(reply)];
    default:
      return null;
  }
}

export function keysWith(prefix: string): string {
  return prefix === "" ? "keys" : `keys that begin with “${prefix}”`;
}

export function pageInWords({ keys, next, slices }: ListReply): string {
  const doubt = slices.some(({ isInDoubt }) => isInDoubt) ? "; a range is in doubt" : "";
  return `${next === null ? "the last page," : "a page"} with ${listed(keys) || "no keys"}${doubt}`;
}

function rootsWords(differing: readonly number[], asked: Request | null): Words {
  if (differing.length === 0) {
    return ["roots equal", "all Merkle roots are equal, so there is nothing to repair"];
  }
  const roots = asked?.method === "tree.roots" ? asked : null;
  const count = `${differing.length}${roots === null ? "" : ` of ${roots.roots.length}`}`;
  const noun = roots?.rangesEach === undefined ? "range" : "group";
  return [
    `roots differ: ${count}`,
    `Merkle roots differ (${count}): ${differ(noun, `${noun}s`, differing)}`,
  ];
}

function differ(one: string, many: string, numbers: readonly number[]): string {
  return numbers.length === 1
    ? `${one} ${numbers[0]} differs`
    : `${many} ${listed(numbers)} differ`;
}

function listed(items: readonly (string | number)[]): string {
  const more = items.length - LISTED_MAX;
  return items.slice(0, LISTED_MAX).join(", ") + (more > 0 ? ` and ${more} more` : "");
}
