/**
 * Mutants that leave the replica's code alone. They alter what it boots with, the events it
 * receives, the effects it returns, or its disk.
 */
import { isBlindDelete } from "../../dynamo/requests/request_options.ts";
import type { ClientRequest, RequestOptions } from "../../dynamo/types/client_messages.ts";
import type { Effect, Event } from "../../dynamo/types/events.ts";
import type { StoredRecord } from "../../dynamo/types/records.ts";
import { type FaultHook, stateless } from "../world/fault_hook.ts";
import type { Machine } from "../world/machine.ts";
import type { World } from "../world/world.ts";

/** Mutant: a write to the disk is reported as done as soon as it is requested. */
export const ackBeforeStore = () =>
  stateless({
    effects: (_machine, effects) =>
      effects.flatMap((effect): Event[] =>
        effect.kind === "store" ? [{ kind: "stored", id: effect.id }] : []
      ),
  });

/**
 * Mutant: a node always starts with the directory id and incarnation of its first boot, even on a
 * replaced disk, so it issues the same dots again.
 */
export const reusedDot = () =>
  stateless({ boot: (boot) => ({ ...boot, dataId: "d1", incarnation: 1, bootNumber: 0 }) });

/** Mutant: read repair replaces the stored record instead of merging with it. */
export const repairOverwrites = () =>
  stateless({
    event: (world, machine, event) => {
      if (event.kind !== "peer" || event.request.method !== "replica.put") return event;
      if (event.request.purpose !== "repair") return event;
      const { key, siblings } = event.request;
      const record = machine.disk.peek(key);
      machine.disk.overwrite({ ...record, key, siblings }, world.processes.diskWatcher(machine));
      return event;
    },
  });

/**
 * Mutant: every failed call counts as undelivered, although an interrupted call may have arrived.
 */
export const forwardRetried = () =>
  stateless({
    event: (_world, _machine, event) =>
      event.kind === "call-failed" ? { ...event, undelivered: true } : event,
  });

/** Mutant: a coordinator does not recognise the duplicate of a forwarded request. */
export const requestIdsForgotten = () =>
  stateless({
    event: (_world, _machine, event) => {
      if (event.kind !== "peer" || event.request.method !== "forward") return event;
      const requestId = event.request.requestId.replace(/\d+$/, `${event.id}`);
      return { ...event, request: { ...event.request, requestId } };
    },
  });

/** Mutant: a coordinator sends only the new version instead of the merged record. */
export const newVersionOnly = () =>
  stateless({
    effects: (machine, effects) => {
      effects.forEach((effect, i) => {
        if (effect.kind !== "call" || effect.request.method !== "replica.put") return;
        if (effect.request.purpose !== "replicate") return;
        const own = effect.request.siblings
          .filter((version) => version.dot[0].startsWith(`${machine.id}/`))
          .toSorted((a, b) => b.stampUs - a.stampUs || b.dot[1] - a.dot[1]).slice(0, 1);
        if (own.length > 0) {
          effects[i] = { ...effect, request: { ...effect.request, siblings: own } };
        }
      });
      return [];
    },
  });

/** Mutant: an unreadable record is treated as absent. */
export const damagedMeansAbsent = () =>
  stateless({
    event: (_world, _machine, event) =>
      event.kind === "storage-failed" && event.unreadable === true
        ? { kind: "loaded", id: event.id, record: null }
        : event,
  });

/** Mutant: every error is reported as definite, even if a replica may have stored the write. */
export const failureCalledCertain = () =>
  stateless({
    effects: (_machine, effects) => {
      effects.forEach((effect, i) => {
        if (effect.kind !== "respond" || effect.reply.status !== "error") return;
        const error = { ...effect.reply.error, definite: true };
        effects[i] = { ...effect, reply: { status: "error", error } };
      });
      return [];
    },
  });

/** Mutant: every read returns after one answer, whatever R is. */
export const quorumIgnored = () =>
  stateless({
    event: (_world, _machine, event) => {
      if (event.kind === "client" && event.request.method === "get") {
        return { ...event, request: { ...event.request, r: 1 } };
      }
      if (event.kind !== "peer" || event.request.method !== "forward") return event;
      const { request } = event.request;
      if (request.method !== "get") return event;
      return { ...event, request: { ...event.request, request: { ...request, r: 1 } } };
    },
  });

/** Mutant: a delete without a context reads with these options, whatever its own are. */
export const deleteReadsWith = (options: RequestOptions) => () =>
  stateless({
    event: (_world, _machine, event) => {
      const altered = (request: ClientRequest): ClientRequest =>
        isBlindDelete(request) ? { ...request, ...options } : request;
      if (event.kind === "client" && event.request.method !== "list") {
        return { ...event, request: altered(event.request) };
      }
      if (event.kind !== "peer" || event.request.method !== "forward") {
        return event;
      }
      const { request } = event.request;
      return { ...event, request: { ...event.request, request: altered(request) } };
    },
  });

/** Mutant: a stand-in stores the record, but forgets which owner it is for. */
export const hintDropped = () =>
  stateless({
    effects: (_machine, effects) => {
      effects.forEach((effect, i) => {
        if (effect.kind !== "store") return;
        const { hints: _hints, record: { hintFor: _hintFor, ...record }, ...rest } = effect;
        effects[i] = { ...rest, record };
      });
      return [];
    },
  });

/** Mutant: every write to a stand-in fails at once, as if the stand-in had refused it. */
export const fallbacksUnused = () =>
  stateless({
    effects: (_machine, effects) => {
      const refused = effects.filter((effect) =>
        effect.kind === "call" && effect.request.method === "replica.put" &&
        effect.request.hintFor !== undefined
      );
      const kept = effects.filter((effect) => !refused.includes(effect));
      effects.splice(0, effects.length, ...kept);
      return refused.flatMap((effect): Event[] =>
        effect.kind === "call"
          ? [{ kind: "call-failed", id: effect.id, undelivered: true, reason: "not a primary" }]
          : []
      );
    },
  });

/** Mutant: a node that is asked which of its Merkle trees differ answers that none does. */
export const treesAgree = () =>
  stateless({
    effects: (_machine, effects) => {
      effects.forEach((effect, i) => {
        if (effect.kind !== "respond" || effect.reply.status !== "roots") return;
        effects[i] = { ...effect, reply: { ...effect.reply, differing: [] } };
      });
      return [];
    },
  });

/** Mutant: only the first eight children of each Merkle tree node are compared. */
export const branchSkipped = () =>
  stateless({
    effects: (_machine, effects) => {
      effects.forEach((effect, i) => {
        if (effect.kind !== "respond" || effect.reply.status !== "tree") return;
        const children = effect.reply.children.map((hashes) => hashes.slice(0, 8));
        effects[i] = { ...effect, reply: { ...effect.reply, children } };
      });
      return [];
    },
  });

/** Mutant: a node at its limit of hints acknowledges a further hint and drops it. */
export const hintDroppedAtBound = () =>
  stateless({
    effects: (machine, effects) => {
      effects.forEach((effect, i) => {
        if (effect.kind !== "respond" || effect.reply.status !== "error") return;
        if (effect.reply.error.code !== "hints-full") return;
        if (machine.inbound.get(effect.id)?.kind === "client") return;
        effects[i] = { ...effect, reply: { status: "stored" } };
      });
      return [];
    },
  });

/** Mutant: a hint counts as delivered as soon as it is sent. */
export const hintDeletedEarly = () =>
  stateless({
    effects: (_machine, effects) =>
      effects.flatMap((effect): Event[] =>
        effect.kind === "call" && (effect.request.method === "orphan.check" ||
            (effect.request.method === "replica.put" && effect.request.purpose === "handoff"))
          ? [{ kind: "reply", id: effect.id, reply: { status: "stored" } }]
          : []
      ),
  });

/** Mutant: a node does not limit how many hints it receives at once. */
export const receiverUncapped = () =>
  stateless({
    event: (_world, _machine, event) => {
      if (event.kind !== "peer" || event.request.method !== "replica.put") return event;
      if (event.request.purpose !== "handoff") return event;
      return { ...event, request: { ...event.request, purpose: "repair" } };
    },
  });

/** Mutant: a delete removes the record instead of storing a tombstone. */
export const reapedAtOnce = () =>
  stateless({
    effects: (_machine, effects) => {
      effects.forEach((effect, i) => {
        if (effect.kind !== "store") return;
        const { id, position, record: { key, siblings } } = effect;
        const isDeleted = siblings.length > 0 && siblings.every(({ value }) => value === null);
        if (isDeleted) effects[i] = { kind: "remove", id, key, position };
      });
      return [];
    },
  });

/** Mutant: in a transfer, the sender tells the receiver that the range has no keys. */
export const newOwnerTooSoon = () =>
  stateless({
    event: (_world, _machine, event) => {
      if (event.kind !== "peer" || event.request.method !== "range.keys") return event;
      const after = { position: "f".repeat(32), key: "\u{10ffff}" };
      return { ...event, request: { ...event.request, after } };
    },
  });

/** Mutant: the sender of a range confirms its fence, but continues to serve the range. */
export const fenceIgnored = () =>
  stateless({
    event: (_world, _machine, event) => {
      if (event.kind !== "peer" || event.request.method !== "range.fence") return event;
      const state = { members: [], tokens: [], registers: [] };
      return { ...event, request: { method: "membership", state } };
    },
  });

/** Mutant: nodes send no gossip. */
export const gossipSilenced = () =>
  stateless({
    effects: (_machine, effects) => {
      const kept = effects.filter((effect) =>
        effect.kind !== "call" || !effect.request.method.startsWith("gossip")
      );
      effects.splice(0, effects.length, ...kept);
      return [];
    },
  });

/** Mutant: a client whose request failed gets no answer. */
export const failuresSwallowed = () =>
  stateless({
    effects: (machine, effects) => {
      const kept = effects.filter((effect) =>
        effect.kind !== "respond" || effect.reply.status !== "error" ||
        machine.inbound.get(effect.id)?.kind !== "client"
      );
      effects.splice(0, effects.length, ...kept);
      return [];
    },
  });

/** Mutant: no timer ever fires. */
export const timersLost = () =>
  stateless({ event: (_world, _machine, event) => event.kind === "timer" ? null : event });

/** Mutant: a failed write to the disk is reported as done. */
export class FailedStoreForgotten implements FaultHook {
  private readonly stores = new Map<string, Set<number>>();

  effects(machine: Machine, effects: Effect[]): readonly Event[] {
    for (const effect of effects) {
      if (effect.kind === "store") this.storesOf(machine).add(effect.id);
    }
    return [];
  }

  event(_world: World, machine: Machine, event: Event): Event {
    if (event.kind !== "stored" && event.kind !== "storage-failed") return event;
    return this.storesOf(machine).delete(event.id) ? { kind: "stored", id: event.id } : event;
  }

  clone(): FailedStoreForgotten {
    const copy = new FailedStoreForgotten();
    for (const [process, ids] of this.stores) copy.stores.set(process, new Set(ids));
    return copy;
  }

  private storesOf({ id, boot }: Machine): Set<number> {
    const process = `${id}/${boot}`;
    let ids = this.stores.get(process);
    if (ids === undefined) {
      ids = new Set();
      this.stores.set(process, ids);
    }
    return ids;
  }
}

/** Mutant: records are loaded from a cache that writes do not update. */
export class StaleCache implements FaultHook {
  private static readonly KEPT_US = 20_000;
  private readonly cached = new Map<string, { record: StoredRecord | null; until: number }>();
  private readonly loads = new Map<string, string>();

  effects(machine: Machine, effects: Effect[]): readonly Event[] {
    for (const effect of effects) {
      if (effect.kind === "load") this.loads.set(requestKey(machine, effect.id), effect.key);
    }
    return [];
  }

  event(world: World, machine: Machine, event: Event): Event {
    if (event.kind !== "loaded") return event;
    const load = requestKey(machine, event.id);
    const key = this.loads.get(load);
    this.loads.delete(load);
    const entry = `${machine.id}/${machine.boot}/${key}`;
    const cached = this.cached.get(entry);
    if (cached !== undefined && cached.until > world.now) {
      return { ...event, record: cached.record };
    }
    this.cached.set(entry, { record: event.record, until: world.now + StaleCache.KEPT_US });
    return event;
  }

  clone(): StaleCache {
    const copy = new StaleCache();
    for (const [entry, cached] of this.cached) copy.cached.set(entry, cached);
    for (const [load, key] of this.loads) copy.loads.set(load, key);
    return copy;
  }
}

function requestKey({ id, boot }: Machine, request: number): string {
  return `${id}/${boot}/${request}`;
}
