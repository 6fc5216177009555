/**
 * Helpers with which a mutant patches a correct replica.
 *
 * A mutant replaces a method on the object that has it. The new method refers to its object only as
 * `this`, so a clone of the replica has the same bug but shares no state with the original.
 *
 * A mutant reaches a private member as `object["name"]`, never through a cast. TypeScript checks
 * that form, so a rename or a changed signature in the core fails `deno check`.
 */
import type { NodeContext } from "../../dynamo/node_context.ts";
import type { Parts } from "../../dynamo/parts.ts";
import { type FaultHook, stateless } from "../world/fault_hook.ts";

/** Returns a hook that applies `alter` to each replica before the replica's first step. */
export function alterReplica(
  alter: (internals: { readonly node: NodeContext; readonly parts: Parts }) => void,
): FaultHook {
  return stateless({
    replica: (replica) => alter({ node: replica["node"], parts: replica["parts"] }),
  });
}

/**
 * Runs `action` while `object[name]` is temporarily `value`. The member must be a getter or a
 * method of the object's class, because the override is deleted afterwards.
 */
export function whileReplaced<Target extends object, Name extends keyof Target, Result>(
  object: Target,
  name: Name,
  value: Target[Name],
  action: () => Result,
): Result {
  Object.defineProperty(object, name, { value, configurable: true });
  try {
    return action();
  } finally {
    Reflect.deleteProperty(object, name);
  }
}
