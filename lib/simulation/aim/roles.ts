/** What a node is to a key, or to the moment. A step of a plot names a role, and no node. */
import type { OwnerStep } from "../../dynamo/ring/ring.ts";
import type { Operation } from "../workload/history.ts";
import type { World } from "../world/world.ts";

/** What is known when a step is taken. */
export interface Scene {
  readonly world: World;
  /** The key that the round is about, and its last acknowledged write. */
  readonly key: string;
  readonly write: Operation | undefined;
  /** The nodes that the round's faults have hit so far, in that order. */
  readonly hit: readonly string[];
  /** The node that gave the step's sign, and the one that it calls. */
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

/** The nodes that have the role. If none has, the key's owners take it: no step is left out. */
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
