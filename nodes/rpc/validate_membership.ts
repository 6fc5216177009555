/** Validation of membership data, which is part of several messages; see `rpc/validation.ts`. */
import { PART_DIGESTS_LENGTH_MAX } from "../../lib/dynamo/membership/membership_difference.ts";
import { INCARNATION_MAX } from "../../lib/dynamo/recovery/lives.ts";
import type { MemberStatus } from "../../lib/dynamo/types/ids.ts";
import { POSITION, URL_CHARACTERS_MAX } from "../../lib/node_api/limits.ts";
import { type Invalid, isCount, isNodeId, isObject } from "../codec/validation.ts";

/** Current and former members. */
const MEMBERS_LIMIT = 10_000;
/** Range registers, tokens, or marks. */
const PLACES_LIMIT = 100_000;
/** Owners of one range. There are N, and more only during a transfer. */
const OWNERS_LIMIT = 1_000;
const REMOVED_DATA_LIMIT = 1_000;
/** Tokens of one node. */
const TOKENS_LIMIT = 10_000;
const ZONE_CHARACTERS_MAX = 64;
/** Versions are short digests; empty if nothing differs from the initial configuration. */
const VERSION_CHARACTERS_MAX = 64;
const PART_DIGESTS = /^([0-9a-f]{18})*$/;
const MEMBER_STATUSES: Record<MemberStatus, true> = {
  member: true,
  leaving: true,
  left: true,
  removed: true,
};

export const WRONG_TIMELINE = "timeline must be a whole number from 0";
export const WRONG_W = "w must be a whole number from 0";

export function validateMembership(given: unknown): Invalid {
  if (!isObject(given)) return "a membership must be an object";
  const { members, tokens, registers, era, restored } = given;
  if (restored !== undefined && !isRestored(restored)) {
    return "restored must have an era, names and absent disks";
  }
  if (era !== undefined && !isCount(era)) return "a membership's era must be a whole number from 0";
  return validateItems("members", members, MEMBERS_LIMIT, isMemberEntry) ??
    validateItems("tokens", tokens, PLACES_LIMIT, isTokenEntry) ??
    validateItems("registers", registers, PLACES_LIMIT, isRangeRegister);
}

function isRestored(given: unknown): boolean {
  return isObject(given) && isCount(given["era"]) &&
    [given["names"], given["absent"]].every((list) =>
      Array.isArray(list) && list.every((each) => typeof each === "string")
    );
}

/** The document that a node stores on its own disk. */
export function validateDocument(given: unknown): Invalid {
  if (!isObject(given)) return "it must be an object";
  return validateMembership(given["state"]) ??
    validateItems("marks", given["marks"], PLACES_LIMIT, isMark) ??
    validateStarts(given["neverComplete"]) ?? validateDoubts(given["doubts"]) ??
    validateDisks("peers", given["peers"]) ?? validateDisks("unreplaced", given["unreplaced"]) ??
    validateItems("olderThan", given["olderThan"] ?? [], MEMBERS_LIMIT, isCount) ??
    (given["replaced"] === undefined || isLife(given["replaced"])
      ? null
      : "replaced must be a life");
}

/** The record of ranges in doubt, which may be left out. */
export function validateDoubts(given: unknown): Invalid {
  if (given === undefined) return null;
  if (!isObject(given)) return "doubts must be an object";
  return validateItems("open doubts", given["open"], PLACES_LIMIT, isDoubt) ??
    validateItems("ended doubts", given["ended"], PLACES_LIMIT, isVersionName);
}

function isDoubt(given: unknown): boolean {
  const isRange = (range: unknown): boolean =>
    isObject(range) && isPosition(range["start"]) && isPosition(range["end"]);
  return isObject(given) && isVersionName(given["id"]) && isCount(given["w"]) &&
    isCount(given["version"]) && validateDisks("disks", given["disks"] ?? null) === null &&
    validateItems("ranges", given["ranges"], PLACES_LIMIT, isRange) === null;
}

/** Lives with the ids of their nodes, which may be left out. */
export function validateDisks(name: string, given: unknown = []): Invalid {
  return validateItems(name, given, MEMBERS_LIMIT, isPeerLife);
}

/** The starts of ranges, which may be left out. */
export function validateStarts(given: unknown = []): Invalid {
  return validateItems("neverComplete", given, PLACES_LIMIT, isPosition);
}

function isPeerLife(given: unknown): boolean {
  return isObject(given) && isNodeId(given["id"]) && isLife(given);
}

/** One start of a node over one data directory. */
export function isLife(given: unknown): boolean {
  return isObject(given) && isNodeId(given["dataId"]) && isIncarnation(given["incarnation"]) &&
    isCount(given["bootNumber"]) && isCount(given["writes"]);
}

export function isIncarnation(given: unknown): boolean {
  return isCount(given) && given <= INCARNATION_MAX;
}

function isMark(given: unknown): boolean {
  return isObject(given) && isPosition(given["start"]) && isPosition(given["end"]) &&
    isEpoch(given["epoch"]) && (given["mark"] === "fenced" || given["mark"] === "filled");
}

function validateItems(
  name: string,
  given: unknown,
  itemsMax: number,
  isItem: (item: unknown) => boolean,
): Invalid {
  if (!Array.isArray(given) || given.length > itemsMax) {
    return `a membership's ${name} must be a list of at most ${itemsMax}`;
  }
  return given.every(isItem) ? null : `a membership's ${name} must have valid entries: one is not`;
}

export function isPosition(given: unknown): given is string {
  return typeof given === "string" && POSITION.test(given);
}

export function isVersionName(given: unknown): given is string {
  return typeof given === "string" && given.length <= VERSION_CHARACTERS_MAX;
}

export function arePartDigests(given: unknown): given is string {
  return typeof given === "string" && given.length <= PART_DIGESTS_LENGTH_MAX &&
    PART_DIGESTS.test(given);
}

/** Epochs and versions count from 1. */
export function isEpoch(given: unknown): given is number {
  return isCount(given) && given >= 1;
}

export function isNodeIdOrNull(given: unknown): boolean {
  return given === null || isNodeId(given);
}

export function isRangeRegister(given: unknown): boolean {
  return isObject(given) && isPosition(given["start"]) && isPosition(given["end"]) &&
    isEpoch(given["epoch"]) && isOwners(given["owners"]) &&
    isSlots(given["slots"], given["owners"] as readonly unknown[]);
}

/** One for each owner, all different; left out where they are 0, 1, 2, … */
function isSlots(given: unknown, owners: readonly unknown[]): boolean {
  if (given === undefined) return true;
  return Array.isArray(given) && given.length === owners.length && given.every(isCount) &&
    new Set(given).size === given.length;
}

function isOwners(given: unknown): boolean {
  return Array.isArray(given) && given.length <= OWNERS_LIMIT && given.every(isNodeId) &&
    new Set(given).size === given.length;
}

function isTokenEntry(given: unknown): boolean {
  return isObject(given) && isPosition(given["position"]) && isEpoch(given["epoch"]) &&
    isNodeId(given["owner"]);
}

function isMemberEntry(given: unknown): boolean {
  if (!isObject(given)) return false;
  const { member, memberStatus, version, removedData, asInitial, tokens, epochsFrom } = given;
  if (typeof memberStatus !== "string" || !Object.hasOwn(MEMBER_STATUSES, memberStatus)) {
    return false;
  }
  if (!isEpoch(version) || !isMember(member)) return false;
  if (asInitial !== undefined && asInitial !== true) return false;
  if (tokens !== undefined && !isTokenList(tokens)) return false;
  if (epochsFrom !== undefined && !isEpoch(epochsFrom)) return false;
  return removedData === undefined ||
    (Array.isArray(removedData) && removedData.length <= REMOVED_DATA_LIMIT &&
      removedData.every(isNodeId));
}

function isTokenList(given: unknown): boolean {
  return Array.isArray(given) && given.length <= TOKENS_LIMIT && given.every(isPosition);
}

function isMember(given: unknown): boolean {
  return isObject(given) && isNodeId(given["id"]) && isNodeUrl(given["url"]) &&
    isWeight(given["weight"]) && (given["zone"] === undefined || isZone(given["zone"])) &&
    (given["dataId"] === undefined || isNodeId(given["dataId"]));
}

/** The URL of a node: http or https. */
export function isNodeUrl(given: unknown): given is string {
  if (typeof given !== "string" || given.length > URL_CHARACTERS_MAX) return false;
  return URL.canParse(given) && /^https?:$/.test(new URL(given).protocol);
}

function isWeight(given: unknown): given is number {
  return typeof given === "number" && Number.isFinite(given) && given > 0;
}

/** The attributes with which a node was started; null if not given. */
export function isMemberDraft({ weight, zone }: { weight: unknown; zone: unknown }): boolean {
  return (weight === null || isWeight(weight)) && (zone === null || isZone(zone));
}

function isZone(given: unknown): boolean {
  return typeof given === "string" && given.length >= 1 && given.length <= ZONE_CHARACTERS_MAX;
}
