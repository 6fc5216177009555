/** Validation of the replies of peers; see `rpc/validation.ts`. */
import type { ClientReply } from "../../lib/dynamo/types/client_messages.ts";
import type { PeerReply } from "../../lib/dynamo/types/peer_messages.ts";
import {
  arePartDigests,
  isLife,
  isPosition,
  isRangeRegister,
  isVersionName,
  validateDisks,
  validateDoubts,
  validateMembership,
  validateStarts,
  WRONG_TIMELINE,
  WRONG_W,
} from "./validate_membership.ts";
import {
  areChildren,
  areCounts,
  COUNTS_FORM,
  isKeyDigest,
  isLifeStatus,
  isPlace,
  isStateLine,
  validateList,
} from "./validate_requests.ts";
import {
  type Invalid,
  isCount,
  isKey,
  isNodeId,
  isObject,
  validateContext,
  validateSiblings,
} from "../codec/validation.ts";

type Given = Record<string, unknown>;

/** The validation of each kind of reply. Calls that are refused are answered as JSON-RPC errors. */
const VALIDATORS: Record<Exclude<PeerReply["status"], "error">, (given: Given) => Invalid> = {
  "stored": () => null,
  "record": ({ siblings, omitted, doubt = "" }) =>
    validateSiblings(siblings) ?? (typeof doubt === "string" ? null : "doubt must be a string") ??
      (omitted === undefined ? null : validateList("omitted", omitted, isOmission)),
  "slice": ({ entries, end, examined, removed }) =>
    (end === null || isPosition(end)) && isCount(examined)
      ? validateList("entries", entries, isKeyVersions) ??
        validateList("removed", removed, isNodeId)
      : "end must be null or a ring position, and examined a whole number from 0",
  "forwarded": ({ reply }) => validateClientReply(reply),
  "counts": ({ ahead, membership }) =>
    ahead === null || areCounts(ahead)
      ? validateDigests(membership)
      : `ahead must be null, or ${COUNTS_FORM}`,
  "gossip": ({ newer, wanted, membership }) =>
    validateList("newer", newer, isStateLine) ?? validateList("wanted", wanted, isNodeId) ??
      validateDigests(membership),
  "boot": ({ remembered, life, lifeStatus, membership, neverComplete, doubts, w = 0 }) => {
    if (!isCount(w)) return WRONG_W;
    if (remembered !== null && !isLife(remembered)) {
      return "remembered must be null or a life of the caller";
    }
    return isLife(life) && isLifeStatus(lifeStatus)
      ? validateDifference(membership) ?? validateStarts(neverComplete) ?? validateDoubts(doubts)
      : "life and lifeStatus must be those of the answering node";
  },
  "restore": ({ stage, dataId, digest, state }) =>
    ["empty", "waits", "serves"].includes(stage as string) && isNodeId(dataId) &&
      isVersionName(digest)
      ? validateMembership(state)
      : "stage, dataId and digest must be those of the answering node",
  "membership": ({ state }) => validateMembership(state),
  "missing": ({ keys }) => validateList("keys", keys, isKey),
  "found": ({ keys }) => validateList("keys", keys, isKey),
  "reap": ({ era, rounds }) =>
    isCount(era)
      ? validateList("rounds", rounds, isRoundAnswer)
      : "era must be a whole number from 0",
  "roots": ({ differing, unknown }) =>
    validateList("differing", differing, isCount) ?? validateList("unknown", unknown, isCount),
  "tree": ({ children }) => validateList("children", children, areChildren),
  "keys": ({ keys, next, bootNumber = 0, missing }) =>
    !isCount(bootNumber)
      ? "bootNumber must be a whole number from 0"
      : next === null || isPlace(next)
      ? validateList("keys", keys, isKeyDigest) ?? validateDisks("missing", missing)
      : "next must be null or a key and its position",
};

/** The error in a peer's reply; null if it is valid. */
export function validateReply(given: unknown): Invalid {
  if (!isObject(given)) return "a reply must be an object";
  const { status, timeline = 0 } = given;
  if (!isCount(timeline)) return WRONG_TIMELINE;
  return isKnownStatus(status) ? VALIDATORS[status](given) : "a reply's status must be known";
}

function isKnownStatus(status: unknown): status is keyof typeof VALIDATORS {
  return typeof status === "string" && Object.hasOwn(VALIDATORS, status);
}

/** See `known_values.ts`. */
function isOmission(given: unknown): boolean {
  return Array.isArray(given) && given.length === 2 && given.every(isCount);
}

function isKeyVersions(given: unknown): boolean {
  return Array.isArray(given) && isKey(given[0]) && validateSiblings(given[1]) === null;
}

function isRoundAnswer(given: unknown): boolean {
  if (!Array.isArray(given) || given.length !== 2) return false;
  return isVersionName(given[0]) && Array.isArray(given[1]) && given[1].every(isKey);
}

function validateDigests(membership: unknown): Invalid {
  return membership === undefined || arePartDigests(membership)
    ? null
    : "membership must be digests of its parts";
}

/** What the answering node knows where the caller's membership differs. */
function validateDifference(given: unknown): Invalid {
  if (given === undefined) return null;
  if (!isObject(given)) return "membership must have parts and their state";
  return validateList("parts", given["parts"], isCount) ?? validateMembership(given["state"]);
}

function validateClientReply(given: unknown): Invalid {
  if (!isObject(given)) return "a forwarded reply must be an object";
  switch (given["status"] as ClientReply["status"]) {
    case "error":
      return validateError(given["error"]);
    case "read":
      if (!isIdList(given["answerers"]) || given["answerers"].length === 0) {
        return "a read's answerers must be a list of ids, at least one";
      }
      return validateOutcome(given) ?? validateSiblings(given["siblings"]) ??
        (given["context"] === null ? null : validateContext(given["context"]));
    case "written":
      if (!isIdList(given["acks"])) return "a write's acks must be a list of ids";
      if (!Array.isArray(given["hints"]) || !given["hints"].every(isHint)) {
        return "a write's hints must be a list of holders and targets";
      }
      return validateOutcome(given) ?? validateContext(given["context"]);
    default:
      return "a forwarded reply's status must be read, written or error";
  }
}

/** The fields that answers to reads and writes have in common. */
function validateOutcome(given: Record<string, unknown>): Invalid {
  if (!isKey(given["key"])) return "a reply's key must be a string";
  if (!isNodeId(given["coordinator"])) return "a reply's coordinator must be a node's id";
  return Array.isArray(given["replicas"]) && given["replicas"].every(isObject)
    ? null
    : "a reply's replicas must be a list";
}

/** The range registers in a refusal. */
export function validateRegisters(given: unknown): Invalid {
  return given === undefined ? null : validateList("registers", given, isRangeRegister);
}

function validateError(given: unknown): Invalid {
  if (!isObject(given)) return "an error must be an object";
  const { code, message, definite, context, registers } = given;
  if (typeof code !== "string" || typeof message !== "string" || typeof definite !== "boolean") {
    return "an error needs a code, a message and whether it is definite";
  }
  const wrong = validateRegisters(registers);
  if (wrong !== null) return wrong;
  return context === undefined ? null : validateContext(context);
}

function isHint(given: unknown): boolean {
  return isObject(given) && isNodeId(given["holder"]) && isNodeId(given["for"]);
}

function isIdList(given: unknown): given is string[] {
  return Array.isArray(given) && given.every(isNodeId);
}
