/**
 * Predicts the cart's preference list. A scenario must name each shopper's node before it is run.
 * So this class draws the same tokens as the nodes will, provided that membership changes do not
 * overlap.
 */
import { diceOf } from "../../lib/dynamo/membership/membership_plan.ts";
import { joinRing, makeInitialRing } from "../../lib/dynamo/ring/initial_ring.ts";
import { Ring } from "../../lib/dynamo/ring/ring.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";

interface RingKnobs {
  readonly nodes: number;
  readonly n: number;
  readonly tokens: number;
}

export class CartWalk {
  private ring: Ring;

  constructor(private readonly key: string, private readonly knobs: RingKnobs, seed: number) {
    const { nodes, n, tokens: tokensPerNode } = knobs;
    const members = Array.from({ length: nodes }, (_, i) => ({ id: `n${i + 1}`, weight: 1 }));
    const plan = { partitioning: "random-tokens", partitions: 0, tokensPerNode, n } as const;
    this.ring = new Ring(
      makeInitialRing(members, plan, SeededRandom.from(seed).child("founding")),
      n,
    );
  }

  get order(): readonly string[] {
    return this.ring.preferenceList(this.ring.rangeOfKey(this.key));
  }

  /** Adds a node to the ring, unless it is already a member. */
  join(id: string): void {
    const { ring, knobs: { n, tokens } } = this;
    if (this.order.includes(id)) return;
    this.ring = new Ring(joinRing(ring.state, { id, weight: 1 }, tokens, diceOf(ring, id)), n);
  }

  leave(id: string): void {
    const { state, n } = this.ring;
    const tokens = state.tokens.filter(({ owner }) => owner !== id);
    this.ring = new Ring({
      ...state,
      tokens,
      members: state.members.filter((each) => each.id !== id),
    }, n);
  }
}
