/** Collects a replica's statistics from its parts. `counters.ts` says what each one means. */
import type { PeerHealth, ReplicaStats } from "./counters.ts";
import type { NodeContext } from "./node_context.ts";
import type { Parts } from "./parts.ts";
import type { StorageCompletions } from "./storage_completions.ts";
import type { NodeId } from "./types/ids.ts";
import { assert } from "./util/assert.ts";

export function statsOf(parts: Parts, completions: StorageCompletions): ReplicaStats {
  const { requests, conversations, deadlines, forwards, records, hints, counters } = parts.node;
  const { census, disk, recovery, out: { now } } = parts.node;
  const isSound = Object.values(counters).every((count) => count >= 0);
  assert(isSound, "counters are never negative", counters);
  return {
    requestsInFlight: requests.inFlight,
    conversations: conversations.size,
    calls: conversations.callsOpen,
    deadlines: deadlines.size,
    forwardsKnown: forwards.size,
    recordsBusy: records.busy,
    hints: Object.fromEntries(hints.targets().map((node) => [node, hints.countFor(node)])),
    peers: peerHealth(parts.node),
    antiEntropy: parts.antiEntropy.state,
    keysHandled: parts.antiEntropy.keysHandled,
    keys: census.counts,
    isDiskSlow: disk.wasSlow(now),
    reaping: {
      awaitsDisk: recovery.holdsErasBack(now),
      awaitsClocks: parts.node.clocks.holdsReapingBack(now),
      clockOffsets: parts.node.clocks.offsets,
      objection: parts.reaping.objection,
    },
    crowdedKeys: completions.crowdedKeys(),
    twinKeys: completions.twinKeys(),
    counters: { ...counters },
  };
}

function peerHealth({ detector, liveness, out, peers }: NodeContext): Record<NodeId, PeerHealth> {
  return Object.fromEntries(
    peers.map((node) => {
      const phi = detector.phi(node, out.now);
      const health = { up: liveness.isUp(node), phi: Number.isFinite(phi) ? phi : null };
      return [node, { ...health, cause: health.up ? null : detector.whyDown(node, out.now) }];
    }),
  );
}
