/**
 * Defines the *roles* by which a step of a plot names its nodes. A role is a node's relation to the
 * round's key or to the step's cue, such as "owner" or "sender".
 */
import type { OwnerStep } from "../../dynamo/ring/ring.ts";
import type { Operation } from "../workload/history.ts";
import type { World } from "../world/world.ts";

/** The state of the run from which roles are resolved when a step begins. */
export interface Scene {
  readonly world: World;
  /** The key that the round is aimed at. `write` is that key's last acknowledged write. */
  readonly key: string;
  readonly write: Operation | undefined;
  /** The nodes that the round's faults have hit so far, in the order in which they were hit. */
  readonly hit: readonly string[];
  /**
   * The node whose effect was the step's cue. If that effect was a call, `receiver` is the node
   * that it called.
   */
  readonly sender?: string | undefined;
  readonly receiver?: string | undefined;
}

const ROLES = {
  "first owner": (scene) => owners(scene).slice(0, 1),
  "owner": owners,
  "holder": ({ write }) => write?.acks ?? [],
  "coordinator": ({ write }) => listed(write?.coordinator),
  "stand-in": ({ world: { ring }, key }) =>
    listed(ring.preferenceList(ring.rangeOfKey(key))[ring.primariesOfKey(key).length]),
  "sender": (scene) => listed(scene.sender ?? moveOfRange(scene)?.sender),
  "receiver": (scene) => listed(scene.receiver ?? moveOfRange(scene)?.receiver),
  "last hit": ({ hit }) => hit.slice(-1),
  "member": members,
  "spare": (scene) =>
    scene.world.machines.map(({ id }) => id).filter((id) => !members(scene).includes(id))
      .slice(0, 1),
} satisfies Record<string, (scene: Scene) => readonly string[]>;

export type Role = keyof typeof ROLES;

/**
 * Returns the nodes that have the role. If no node has it, returns the key's owners, so that no
 * step is left out.
 */
export function nodesIn(role: Role, scene: Scene): readonly string[] {
  const nodes = ROLES[role](scene);
  return nodes.length > 0 ? nodes : owners(scene);
}

function owners({ world, key }: Scene): readonly string[] {
  return world.ring.primariesOfKey(key);
}

function members({ world }: Scene): string[] {
  return world.ring.state.members.map(({ id }) => id);
}

function moveOfRange({ world: { ring }, key }: Scene): OwnerStep | undefined {
  return ring.steps.find(({ range }) => range === ring.rangeOfKey(key));
}

function listed(node: string | null | undefined): string[] {
  return typeof node === "string" ? [node] : [];
}
