/**
 * Mutants that would excuse themselves. Each does something for which other checkers demand less,
 * such as a reaping or a refusal, and does it without a cause. So each shows that the act is
 * judged.
 */
import { Handoff } from "../../dynamo/repair/handoff.ts";
import { Reaping } from "../../dynamo/repair/reaping.ts";
import { VersionChanges } from "../../dynamo/records/version_changes.ts";
import type { ClusterConfig } from "../../dynamo/types/config.ts";
import { type ErrorCode, refusal } from "../../dynamo/types/errors.ts";
import { MICROS_PER_MS } from "../../dynamo/types/ids.ts";
import { versioning } from "../../dynamo/versions/versions.ts";
import type { Fault } from "../../faults/faults.ts";
import { parseScenario, type Scenario } from "../scenario/scenario.ts";
import { stateless } from "../world/fault_hook.ts";
import type { Mutant } from "./mutant.ts";
import { alterReplica } from "./patches.ts";
import { each } from "./scenarios.ts";

const REAPING = { timeoutMs: 100, reapIntervalMs: 100, tombstoneGraceMs: 3_000 };

/** Returns a scenario of four nodes, in which each step is an act on all keys at a time in ms. */
function scripted(
  config: Partial<ClusterConfig>,
  faults: readonly Fault[],
  ...steps: (readonly [act: string, ms: number])[]
): (seed: number) => Scenario {
  const operations = steps.flatMap(([act, ms]) => each(act, ms));
  return (seed) =>
    parseScenario({
      seed,
      nodes: 4,
      config: { partitions: 8, gossipIntervalMs: 200, antiEntropyIntervalMs: 1_000, ...config },
      network: { latency: "1" },
      workload: { kind: "script", clients: 1, operations },
      durationMs: 5_000,
      endWhenIdle: false,
      convergeWithinMs: 10_000,
      faults,
    });
}

/** Returns a mutant that refuses every write of one key with this error. */
function refusing(code: ErrorCode): Omit<Mutant, "story"> {
  return {
    name: `refused-as-${code}`,
    about: `a node refuses the writes of a key as ${code}, without a cause`,
    caughtBy: "always-writeable",
    seeds: 1,
    scenario: scripted({}, [], ["put", 100]),
    createHook: () =>
      alterReplica(({ node: { records } }) => {
        records["versions"].write = function (this: VersionChanges, work, change, out) {
          return work.key === "k1"
            ? { change, context: null, refusal: refusal(code, "No write of 'k1' is taken") }
            : VersionChanges.prototype.write.call(this, work, change, out);
        };
      }),
  };
}

export const EXCUSE_MUTANTS: readonly Mutant[] = [
  {
    name: "grace-in-wrong-unit",
    about: "the grace time of tombstones is taken for microseconds",
    story: "Tombstones go a thousand times too early. A restore from snapshots that were taken " +
      "seconds apart then brings deleted keys back.",
    caughtBy: "reaped-when-due",
    seeds: 1,
    scenario: scripted(REAPING, [], ["put", 100], ["delete", 300]),
    createHook: () =>
      alterReplica(({ parts: { reaping } }) => {
        reaping["isOld"] = function (this: Reaping, siblings) {
          const { config, out } = this["node"];
          return siblings.every(({ stampUs }) => out.now - stampUs >= config.tombstoneGraceMs);
        };
      }),
  },
  {
    name: "tombstone-misdated",
    about: "a tombstone is dated in milliseconds, and its age is measured in microseconds",
    story: "Every tombstone looks older than its grace time from the start. A check that reads " +
      "the tombstone's own date agrees.",
    caughtBy: "reaped-when-due",
    seeds: 1,
    scenario: scripted(REAPING, [], ["put", 100], ["delete", 300]),
    createHook: () =>
      stateless({
        rules: ({ config }) => {
          const rules = versioning(config.mode);
          const dated = (nowUs: number) => Math.floor(nowUs / MICROS_PER_MS);
          return {
            ...rules,
            write: (siblings, write) =>
              rules.write(siblings, { ...write, nowUs: dated(write.nowUs) }),
          };
        },
      }),
  },
  {
    name: "clocks-uncompared",
    about: "reaping goes on while the members' clocks differ",
    story:
      "One clock is a day behind. Its node's tombstones look a day old to the others, and go " +
      "within seconds.",
    caughtBy: "reaped-when-due",
    seeds: 1,
    scenario: (seed) => ({
      ...scripted(
        { ...REAPING, tombstoneGraceMs: 60_000 },
        [{ kind: "clock-jump", atMs: 0, node: "n1", byMs: -60_000 }],
        ["put", 100],
        ["delete", 300],
      )(seed),
      knobs: { clockOffsetMsMax: 10_000 },
    }),
    createHook: () =>
      alterReplica(({ node: { clocks } }) => {
        clocks.onTimeOf = () => {};
      }),
  },
  {
    name: "short-clocks-cleared",
    about: "reaping clears every clock, and not only the long ones",
    story: "Clearing a clock waits for no grace time. If any clock may be cleared, a restore can " +
      "bring back any value that was replaced between the snapshots.",
    caughtBy: "reaped-when-due",
    seeds: 1,
    scenario: scripted(
      REAPING,
      [{ kind: "restart", atMs: 500, node: "n1" }],
      ["put", 100],
      ["update", 1_000],
    ),
    createHook: () =>
      alterReplica(({ node }) => {
        Object.assign(node, { knobs: { ...node.knobs, pastMax: 1 } });
      }),
  },
  {
    name: "hint-expires-at-once",
    about: "a hint's age is counted from the start of the clock",
    story: "A hint goes to another owner as soon as its target is down. The target then lacks " +
      "the write after a short outage, until anti-entropy finds the difference.",
    caughtBy: "kept-copies",
    seeds: 1,
    scenario: scripted(
      { sloppy: true, hintedHandoff: true, hintTtlMs: 2_500, handoffIntervalMs: 100 },
      [{ kind: "crash", atMs: 500, node: "n2", downMs: 4_000 }],
      ["put", 3_000],
    ),
    createHook: () =>
      alterReplica(({ parts: { handoff } }) => {
        handoff["destination"] = function (this: Handoff, delivery) {
          return Handoff.prototype["destination"].call(this, delivery, this["node"].out.now);
        };
      }),
  },
  {
    name: "recent-backup-set-aside",
    about: "a node sets its disk aside after any rollback, even if nothing was reaped since",
    story: "The backup may have the last copy of a write. Its loss then looks like one more " +
      "destroyed disk, which the fault budget excuses.",
    caughtBy: "kept-copies",
    seeds: 1,
    scenario: scripted(
      {},
      [{ kind: "restore", atMs: 2_000, node: "n2", agoMs: 1_500, downMs: 10 }],
      ["put", 100],
      ["update", 600],
    ),
    createHook: () =>
      stateless({
        effects: ({ disk }, effects) => {
          const isRolledBack = effects.some((each) =>
            each.kind === "emit" && each.observation.type === "recovering" && disk.size > 0
          );
          const observation = { type: "disk-outdated", refillable: true, reason: "" } as const;
          if (isRolledBack) effects.push({ kind: "emit", observation });
          return [];
        },
      }),
  },
  {
    ...refusing("overloaded"),
    story: "A count of requests leaks, until an idle node refuses all that it is sent.",
  },
  {
    ...refusing("too-many-siblings"),
    story: "The limit is compared with the wrong number, and a key can never be written.",
  },
  {
    ...refusing("record-damaged"),
    story: "A record that is merely absent is reported as damaged, so its first put fails.",
  },
  {
    ...refusing("invalid"),
    story: "A check of the input is too strict, and refuses a key that the manual allows.",
  },
  {
    name: "lost-behind-open-delete",
    about: "nodes acknowledge the puts of a key, but store an empty record",
    story: "An earlier delete without a context has an unknown outcome, so it may take effect at " +
      "any time. Judged by the history alone, that delete explains every later loss.",
    caughtBy: "no-lost-write",
    seeds: 1,
    scenario: scripted(
      { antiEntropyIntervalMs: 0 },
      [
        { kind: "pause", atMs: 50, forMs: 300, node: "n1" },
        { kind: "crash", atMs: 300, node: "n1", downMs: 100 },
      ],
      ["delete-blind", 100],
      ["put", 2_000],
    ),
    createHook: () =>
      stateless({
        effects: (_machine, effects) => {
          for (const [i, effect] of effects.entries()) {
            if (effect.kind !== "store" || effect.record.key !== "k1") continue;
            effects[i] = { ...effect, record: { key: "k1", siblings: [] } };
          }
          return [];
        },
      }),
  },
  {
    name: "down-node-removed",
    about: "a node removes a member that it believes to be down",
    story: "A short outage then costs a node all its copies, and in a partition each side " +
      "removes the other. The operator has ordered none of it.",
    caughtBy: "ownership",
    seeds: 1,
    scenario: scripted(
      { reapIntervalMs: 100 },
      [{
        kind: "crash",
        atMs: 1_000,
        node: "n4",
        downMs: 3_000,
      }],
      ["put", 100],
    ),
    createHook: () =>
      alterReplica(({ parts: { reaping } }) => {
        // The timer of reaping serves as the mutant's periodic look at the peers.
        reaping.onTick = function (this: Reaping) {
          const { peers, liveness, membership, registry } = this["node"];
          const members = peers.filter((id) => !liveness.isUp(id))
            .flatMap((id) => membership.entry(id) ?? [])
            .map((
              entry,
            ) => ({ ...entry, memberStatus: "removed", version: entry.version + 1 } as const));
          registry.learn({ members, tokens: [], registers: [] });
          Reaping.prototype.onTick.call(this);
        };
      }),
  },
  {
    name: "removal-never-planned",
    about: "no member answers the order to remove a dead node",
    story:
      "The dead node stays a member for ever. No range of it moves, and no tombstone is reaped.",
    caughtBy: "convergence",
    seeds: 1,
    scenario: scripted({}, [{ kind: "remove", atMs: 1_000, node: "n4" }]),
    createHook: () =>
      stateless({
        event: (_world, _machine, event) =>
          event.kind === "admin" && event.request.method === "membership.plan" ? null : event,
      }),
  },
];
