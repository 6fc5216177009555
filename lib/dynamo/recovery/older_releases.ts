/**
 * What stores and nodes of releases up to 0.3.0 mean by what they leave out.
 *
 * The way back needs nothing here. Those releases read `condition`, `neverComplete` and `blank` as this
 * one writes them, and ignore the other fields. Their nodes name no missing disk, so doubts arise only
 * between upgraded ones.
 */
import type { Boot } from "../types/boot.ts";

export type OlderFields = {
  readonly [Name in "condition" | "wasWhole" | "refilled" | "migrated"]?: Boot[Name] | undefined;
};

/** Whether a store that lists no ranges as never complete has all of them, and not none. */
export function wasEverWhole(
  { condition, wasWhole }: OlderFields,
): boolean {
  return condition === "whole" || wasWhole === true;
}

/** Whether the store was called whole before its node had registered anew. */
export function isUnregistered({ refilled }: OlderFields): boolean {
  return refilled === true;
}

/** Whether the store's earlier starts were under a release whose lives no peer remembers. */
export function isUnremembered({ migrated }: OlderFields): boolean {
  return migrated === true;
}
