/**
 * Builds a frame from a run. This is apart from `frame.ts`, so that pages can import that file
 * without loading the simulator.
 */
import { doubtOf, lossOf } from "../../health/health.ts";
import { clusterViewOf } from "../cluster_view.ts";
import { areEqual, holdingsOf } from "../healing.ts";
import type { Run } from "../run.ts";
import { storedIndexOf, storedKeysOf } from "../scenario/stored_keys.ts";
import type { Machine } from "../world/machine.ts";
import {
  type CopyFrame,
  type Frame,
  KEYS_MAX,
  NO_BELIEF,
  type NodeFrame,
  STORED_MAX,
} from "./frame.ts";
import { keyPathOf } from "./key_path.ts";
import type { ValueNames } from "./value_names.ts";

/** The part of a frame that is read from the disks. `stored` has an entry for each node. */
interface Contents extends Pick<Frame, "keys" | "path" | "keyCount" | "divergentCount"> {
  readonly stored: readonly Uint8Array[];
}

/**
 * Caches each run's latest disk contents. Reading every key is slow, and usually no disk changes
 * between two frames.
 */
const latestContents = new WeakMap<Run, { readonly stamp: string; readonly contents: Contents }>();

/** Returns the frame for the time `at`. The run must have executed all events up to that time. */
export function frameOf(
  run: Run,
  at: number,
  valueNames: ValueNames,
  chosen: string | null,
): Frame {
  const { simulation, driver } = run;
  const { ring, machines } = simulation;
  const revisions = machines.map(({ disk }) => disk.revision);
  const stamp = JSON.stringify([chosen, ring.version, driver.keys.size, revisions]);
  const latest = latestContents.get(run);
  const contents = latest?.stamp === stamp ? latest.contents : contentsOf(run, valueNames, chosen);
  latestContents.set(run, { stamp, contents });

  const { stored, ...ofKeys } = contents;
  const ids = machines.map(({ id }) => id);
  const faults = [...simulation.faults.active.values()];
  return {
    at,
    ring: { version: `${ring.n} ${ring.version}`, state: ring.state, n: ring.n },
    nodes: machines.map((machine, i) => nodeFrameOf(machine, ids, stored[i] as Uint8Array)),
    groups: faults.findLast((fault) => fault.kind === "partition")?.groups ?? [],
    ...ofKeys,
    ...lossesIn(simulation),
  };
}

function contentsOf(run: Run, valueNames: ValueNames, chosen: string | null): Contents {
  const { simulation, driver, scenario: { stored } } = run;
  const { ring, machines } = simulation;
  const judged = (key: string) => ({ key, isEqual: areEqual(holdingsOf(simulation, key)) });
  const keys = [...driver.keys].map(judged);
  const shown = keys.filter(({ key, isEqual }) => !isEqual || storedIndexOf(key, stored) < 0)
    .toSorted((a, b) => Number(a.isEqual) - Number(b.isEqual)).slice(0, KEYS_MAX);
  if (chosen !== null && shown.every(({ key }) => key !== chosen)) shown.push(judged(chosen));
  const storedKeys = storedKeysOf(stored && { ...stored, keys: Math.min(stored.keys, STORED_MAX) });
  return {
    keys: shown.map(({ key, isEqual }) => {
      const owners = ring.primariesOfKey(key);
      return { key, isEqual, owners, copies: copiesOf(machines, key, owners, valueNames) };
    }),
    path: chosen === null ? null : keyPathOf(simulation, chosen, driver.keys),
    keyCount: keys.length,
    divergentCount: keys.filter(({ isEqual }) => !isEqual).length,
    stored: machines.map(({ disk }) =>
      new Uint8Array(storedKeys.map((key) => Number(disk.peek(key) !== undefined)))
    ),
  };
}

function lossesIn(world: Run["simulation"]): Pick<Frame, "losses"> {
  const isAny = world.machines.some(({ replica }) =>
    replica?.recovery.doubtful ?? replica?.recovery.neverComplete
  );
  const view = isAny ? clusterViewOf(world) : null;
  if (view === null) return {};
  const { starts, missing } = doubtOf(view);
  const doubtful = starts.length;
  const lost = lossOf(view).starts.length;
  if (lost + doubtful + missing.length === 0) return {};
  return { losses: { lost, doubtful, missing: [...new Set(missing.map(({ id }) => id))] } };
}

function nodeFrameOf(machine: Machine, ids: readonly string[], stored: Uint8Array): NodeFrame {
  const { id, replica } = machine;
  const stats = replica?.stats();
  return {
    id,
    state: stateOf(machine),
    memberStatus: replica?.membership.memberStatus(id) ?? null,
    hints: Object.entries(stats?.hints ?? {}).filter(([, count]) => count > 0)
      .map(([target, count]) => ({ target, count })),
    beliefs: {
      up: Uint8Array.from(ids, (peer) => Number(stats?.peers[peer]?.up ?? NO_BELIEF)),
      phi: Float32Array.from(ids, (peer) => stats?.peers[peer]?.phi ?? NaN),
      heartbeat: Uint32Array.from(ids, (peer) => replica?.heartbeatOf(peer) ?? 0),
    },
    stored,
  };
}

function stateOf({ isGone, isUp, isPaused, boot }: Machine): NodeFrame["state"] {
  if (isGone) return "gone";
  if (!isUp) return boot === 0 ? "spare" : "down";
  return isPaused ? "paused" : "up";
}

function copiesOf(
  machines: readonly Machine[],
  key: string,
  owners: readonly string[],
  valueNames: ValueNames,
): CopyFrame[] {
  const copies = machines.flatMap(({ id, disk }): CopyFrame[] => {
    const record = disk.peek(key);
    if (record === undefined) return [];
    const hintFor = record?.hintFor?.map(({ node }) => node) ?? [];
    const values = record?.siblings.map(({ value }) => valueNames.nameOf(value)) ?? [];
    const writes = record?.siblings.map(({ value }) => valueNames.writerOf(value)) ?? [];
    return [{ node: id, siblings: record?.siblings ?? null, values, writes, hintFor }];
  });
  const rank = ({ node }: CopyFrame) =>
    owners.includes(node) ? owners.indexOf(node) : owners.length;
  return copies.toSorted((a, b) => rank(a) - rank(b));
}
