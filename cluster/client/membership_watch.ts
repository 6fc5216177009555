/**
 * Observes the membership while a scenario changes it. The clients need the current ring, and the
 * checkers need the moment when all changes and their range transfers are complete.
 */
import { Ring } from "../../lib/dynamo/ring/ring.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { pollDelay } from "./cluster_client.ts";
import type { ClusterView, MembershipView } from "./cluster_view.ts";

/** The source of the nodes' views of the membership: a `ClusterView`, or a fake in tests. */
type MembershipSource = Pick<ClusterView, "running" | "membership">;

/**
 * Returns the membership views of the running nodes that consider themselves members. Returns null
 * if a running node does not answer, because that node may be a member.
 */
export async function memberViews(source: MembershipSource): Promise<MembershipView[] | null> {
  const views = await Promise.allSettled(source.running.map((id) => source.membership(id)));
  const heard = views.flatMap((view) => view.status === "fulfilled" ? [view.value] : []);
  return heard.length < views.length ? null : heard.filter(isActive);
}

function isActive({ node, memberStatuses }: MembershipView): boolean {
  return ["member", "leaving"].includes(memberStatuses.get(node) ?? "");
}

/**
 * Keeps `ring` up to date by polling the running members. Until {@link follow} is called, it holds
 * the initial ring.
 */
export class FollowedRing {
  private readonly ended = new AbortController();

  constructor(public ring: Ring) {}

  /** Starts polling the members in the background, until {@link end} is called. */
  follow(source: MembershipSource): void {
    this.loop(source).catch((error) => {
      if (!this.ended.signal.aborted) throw error;
    });
  }

  end(): void {
    this.ended.abort(new Error("The ring is no longer followed"));
  }

  private async loop(source: MembershipSource): Promise<void> {
    while (!this.ended.signal.aborted) {
      this.ring = await ringOf(source) ?? this.ring;
      await pollDelay(this.ended.signal);
    }
  }
}

/** Returns the ring of the first member that answers, or null if none does. */
async function ringOf(source: MembershipSource): Promise<Ring | null> {
  for (const id of source.running) {
    // A node that does not answer is skipped, as a fault may have killed it meanwhile.
    const view = await source.membership(id).catch(() => null);
    if (view !== null && isActive(view)) return view.ring;
  }
  return null;
}

/**
 * True if all members have the same view, no range transfer is left, no former owner still holds
 * copies, and no node is still leaving. False if there are no views.
 */
export function haveSettled(views: readonly MembershipView[] | null): boolean {
  const [first] = views ?? [];
  if (views === null || first === undefined) return false;
  const memberStatuses = textOf(first);
  return views.every((view) =>
    !view.isMoving && !isWaitingToLeave(view) && textOf(view) === memberStatuses &&
    view.ring.version === first.ring.version
  );
}

function textOf({ memberStatuses }: MembershipView): string {
  return JSON.stringify([...memberStatuses].toSorted());
}

/**
 * True if the node is still leaving. The last member can never finish leaving, so it does not
 * count.
 */
function isWaitingToLeave({ node, memberStatuses }: MembershipView): boolean {
  return memberStatuses.get(node) === "leaving" && [...memberStatuses.values()].includes("member");
}

export interface Settling {
  readonly settled: boolean;
  readonly tookMs: number;
  /** The members' views of the membership when the wait ended. */
  readonly views: readonly MembershipView[];
}

/**
 * Waits until `isDecided` returns true and all range transfers are complete, for at most `boundMs`.
 */
export async function untilSettled(
  source: MembershipSource,
  isDecided: () => boolean,
  boundMs: number,
  signal: AbortSignal,
): Promise<Settling> {
  const startedMs = performance.now();
  for (;;) {
    const views = await memberViews(source);
    const settled = isDecided() && haveSettled(views);
    const tookMs = Math.round(performance.now() - startedMs);
    if (settled || tookMs > boundMs) return { settled, tookMs, views: views ?? [] };
    await pollDelay(signal);
  }
}

/** Returns the keys that a node stores but does not own, apart from hints. */
export async function orphanedKeys(
  view: Pick<ClusterView, "running" | "keys">,
  ring: Ring,
): Promise<{ readonly node: NodeId; readonly key: string }[]> {
  const held = await Promise.all(view.running.map(async (node) => {
    const { keys } = await view.keys(node);
    return keys.filter((key) => !ring.primariesOfKey(key).includes(node))
      .map((key) => ({ node, key }));
  }));
  return held.flat();
}
