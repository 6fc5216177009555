/** Validation of the requests of peers, method by method; see `rpc/validation.ts`. */
import { type StateLine, stateOf } from "../../lib/dynamo/gossip/gossip_core.ts";
import { DEPTH_MAX, FAN_OUT, LEAVES_MAX } from "../../lib/dynamo/repair/merkle.ts";
import type { LifeStatus } from "../../lib/dynamo/types/life.ts";
import type { PeerMethod } from "../../lib/dynamo/types/peer_messages.ts";
import { decodeNumbers } from "../../lib/dynamo/util/vlq.ts";
import { shown } from "./messages.ts";
import {
  arePartDigests,
  isEpoch,
  isIncarnation,
  isLife,
  isNodeIdOrNull,
  isPosition,
  isVersionName,
  validateDisks,
  validateDoubts,
  validateMembership,
  WRONG_TIMELINE,
  WRONG_W,
} from "./validate_membership.ts";
import {
  type Invalid,
  isCount,
  isKey,
  isNodeId,
  isObject,
  validateClientRequest,
  validateSiblings,
} from "../codec/validation.ts";

type Params = Record<string, unknown>;

const LIST_LIMIT = 100_000;
const HASH = /^[0-9a-f]{16}$/;
/** A former owner asks about one page of its disk at a time. */
const ASKED_KEYS_LIMIT = 10_000;
const WRONG_VERSION = "membership must be the version of the sender's membership";
export const COUNTS_FORM = "two Base64 VLQ numbers for each node";
const WRONG_LIFE = "listedBy must be the bootNumber of a listing";
const WRONG_GRID = "grid must be the version of the sender's ranges";
const LIFE_STATUSES: Record<LifeStatus, true> = {
  unconfirmed: true,
  recovering: true,
  settled: true,
};

const VALIDATORS: Record<PeerMethod, (params: Params) => Invalid> = {
  "replica.get": ({ key, purpose, standIn, brief, listedBy, forDelete }) => {
    if (listedBy !== undefined && !isCount(listedBy)) return WRONG_LIFE;
    if (!isKey(key)) return "key must be a string";
    if (brief !== undefined && brief !== true) return "brief can only be true";
    if (forDelete !== undefined && forDelete !== true) return "forDelete can only be true";
    if (standIn !== undefined && standIn !== true) return "standIn can only be true";
    return purpose === undefined || purpose === "repair" ? null : "purpose can only be repair";
  },
  "replica.put": validatePut,
  "replica.list": ({ start, end, prefix, limit, owners }) => {
    if (!isPosition(start) || !(end === null || (isPosition(end) && end > start))) {
      return "start must be a ring position, and end a later one or null";
    }
    if (!isKey(prefix)) return "prefix must be a string";
    return isCount(limit)
      ? validateList("owners", owners, isNodeId)
      : "limit must be a whole number from 0";
  },
  "gossip.counts": ({ fingerprint, counts, membership, w = 0 }) => {
    if (!isCount(w)) return WRONG_W;
    if (typeof fingerprint !== "string" || !HASH.test(fingerprint)) {
      return "fingerprint must be that of the states that the sender knows";
    }
    if (!isVersionName(membership)) return WRONG_VERSION;
    return areCounts(counts) ? null : `counts must be ${COUNTS_FORM}`;
  },
  "gossip": ({ digest, membership }) =>
    isVersionName(membership) ? validateList("digest", digest, isDigestLine) : WRONG_VERSION,
  "gossip.states": ({ states }) => validateList("states", states, isStateLine),
  "boot.check": ({ life, status, membership, era, doubts, w = 0 }) => {
    if (!isCount(w)) return WRONG_W;
    if (era !== undefined && !isCount(era)) return "era must be a whole number from 0";
    if (!isLife(life)) {
      return "life must have a dataId, and incarnation, bootNumber and writes as whole numbers from 0";
    }
    if (!isLifeStatus(status)) return "status must be unconfirmed, recovering or settled";
    return arePartDigests(membership)
      ? validateDoubts(doubts)
      : "membership must be digests of its parts";
  },
  "restore.check": ({ name, digest, state }) =>
    isVersionName(name) && isVersionName(digest)
      ? validateMembership(state)
      : "name and digest must be short strings",
  "membership": ({ state, parts }) =>
    validateMembership(state) ??
      (parts === undefined ? null : validateList("parts", parts, isCount)),
  "range.keys": (params) => {
    const { after, purpose, listedBy } = params;
    if (listedBy !== undefined && !isCount(listedBy)) return WRONG_LIFE;
    if (purpose !== undefined && purpose !== "recovery") return "purpose can only be recovery";
    if (after !== null && !isPlace(after)) return "after must be null or a key and its position";
    return validatePlace(params) ?? validateDisks("missing", params["missing"]);
  },
  "range.fence": validatePlace,
  "range.advance": (params) =>
    isNodeIdOrNull(params["sender"]) && isNodeIdOrNull(params["receiver"])
      ? validatePlace(params)
      : "sender and receiver must each be null or a node's id",
  "range.confirm": ({ state }) => validateMembership(state),
  "orphan.check": ({ keys }) => validateList("keys", keys, isKeyDigest, ASKED_KEYS_LIMIT),
  "key.lookup": ({ position, ringVersion }) => {
    if (!isPosition(position)) return "position must be 32 lower-case hex digits";
    return typeof ringVersion === "string" ? null : "ringVersion must be a string";
  },
  "reap.ask": ({ plan, keys }) =>
    isVersionName(plan)
      ? validateList("keys", keys, isKeyDigest, ASKED_KEYS_LIMIT)
      : "plan must be the version of the sender's membership",
  "reap.mark": ({ era, plan, rounds }) => {
    if (!isCount(era)) return "era must be a whole number from 0";
    return isVersionName(plan)
      ? validateList("rounds", rounds, isVersionName)
      : "plan must be the version of the sender's membership";
  },
  "reap.drop": ({ keys }) => validateList("keys", keys, isKeyDigest, ASKED_KEYS_LIMIT),
  "tree.roots": ({ grid, roots, rangesEach }) => {
    if (!isVersionName(grid)) return WRONG_GRID;
    if (rangesEach !== undefined && (!isCount(rangesEach) || rangesEach === 0)) {
      return "rangesEach must be a whole number from 1";
    }
    return validateList("roots", roots, isTreeNode);
  },
  "tree.children": ({ grid, range, level, nodes }) => {
    if (!isVersionName(grid)) return WRONG_GRID;
    if (!isCount(range)) return "range must be a whole number from 0";
    if (!isCount(level) || level >= DEPTH_MAX) {
      return `level must be a whole number below ${DEPTH_MAX}`;
    }
    const within = (node: unknown) => isCount(node) && node < FAN_OUT ** level;
    return validateList("nodes", nodes, within);
  },
  "tree.keys": ({ grid, range, leaves, after }) => {
    if (!isVersionName(grid)) return WRONG_GRID;
    if (!isCount(range)) return "range must be a whole number from 0";
    if (after !== null && !isPlace(after)) return "after must be null or a key and its position";
    return validateList("leaves", leaves, (leaf) => isCount(leaf) && leaf < LEAVES_MAX);
  },
  "forward": ({ requestId, ringVersion, request }) => {
    if (typeof requestId !== "string" || requestId.length > 256) {
      return "requestId must be a string of at most 256 characters";
    }
    if (typeof ringVersion !== "string") return "ringVersion must be a string";
    return validateClientRequest(request);
  },
};

export const METHOD_NAMES = Object.keys(VALIDATORS) as readonly PeerMethod[];

export function isPeerMethod(method: unknown): method is PeerMethod {
  return typeof method === "string" && Object.hasOwn(VALIDATORS, method);
}

/** The error in the params of a peer's call; null if they are valid. */
export function validateParams(method: PeerMethod, params: Params): Invalid {
  return isCount(params["timeline"] ?? 0) ? VALIDATORS[method](params) : WRONG_TIMELINE;
}

function validatePlace({ start, end, epoch }: Params): Invalid {
  if (!isPosition(start) || !isPosition(end)) {
    return "start and end must be ring positions of 32 hex digits";
  }
  return isEpoch(epoch) ? null : "epoch must be a whole number from 1";
}

function validatePut({ key, purpose, hintFor, buffered, siblings, era }: Params): Invalid {
  if (!isKey(key)) return "key must be a string";
  if (purpose !== "replicate" && purpose !== "repair" && purpose !== "handoff") {
    return `purpose must be replicate, repair or handoff: it is '${shown(purpose)}'`;
  }
  if (hintFor !== undefined && !isNodeId(hintFor)) return "hintFor must be a node's id";
  if (era !== undefined && !isCount(era)) return "era must be a whole number from 0";
  if (buffered !== undefined && buffered !== true) return "buffered can only be true";
  return validateSiblings(siblings);
}

export function validateList(
  name: string,
  given: unknown,
  isItem: (item: unknown) => boolean,
  itemsMax = LIST_LIMIT,
): Invalid {
  if (!Array.isArray(given) || given.length > itemsMax) {
    return `${name} must be a list of at most ${itemsMax}`;
  }
  const wrong = given.find((item) => !isItem(item));
  return wrong === undefined ? null : `${name} must have valid items: one is ${shown(wrong)}`;
}

function isDigestLine(line: unknown): boolean {
  return Array.isArray(line) && line.length === 4 && isNodeId(line[0]) && isIncarnation(line[1]) &&
    line.slice(2).every(isCount);
}

export function areCounts(given: unknown): boolean {
  return typeof given === "string" && (decodeNumbers(given)?.length ?? 1) % 2 === 0;
}

export function isLifeStatus(given: unknown): given is LifeStatus {
  return typeof given === "string" && Object.hasOwn(LIFE_STATUSES, given);
}

/** A settled node omits its status, because most nodes are settled and every message would have it. */
export function isStateLine(line: unknown): boolean {
  if (!Array.isArray(line) || line.length < 7 || line.length > 8) return false;
  const { id, heartbeat, intervalMs, status, ...life } = stateOf(line as unknown as StateLine);
  return isNodeId(id) && isLife(life) && isCount(heartbeat) && isCount(intervalMs) &&
    intervalMs > 0 && (line.length === 7 || (isLifeStatus(status) && line[7] !== "settled"));
}

function isTreeNode(node: unknown): boolean {
  return Array.isArray(node) && node.length === 2 && isCount(node[0]) &&
    typeof node[1] === "string" && HASH.test(node[1]);
}

/** The hashes of a tree node's children; an empty string for an empty child. */
export function areChildren(hashes: unknown): boolean {
  return Array.isArray(hashes) && hashes.length === FAN_OUT &&
    hashes.every((hash) => hash === "" || (typeof hash === "string" && HASH.test(hash)));
}

export function isPlace(place: unknown): boolean {
  return isObject(place) && isKey(place["key"]) && isPosition(place["position"]);
}

export function isKeyDigest(pair: unknown): boolean {
  return Array.isArray(pair) && pair.length === 2 && isKey(pair[0]) &&
    typeof pair[1] === "string" && HASH.test(pair[1]);
}
