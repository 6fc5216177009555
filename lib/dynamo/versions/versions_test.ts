import assert from "node:assert/strict";
import * as fc from "fast-check";
import { FormerActors } from "../records/former_actors.ts";
import {
  type CausalContext,
  contextOf,
  EMPTY_CONTEXT,
  highestCounterIn,
  pastOf,
  sameSiblings,
  type Siblings,
  type Version,
  VERSION_MODES,
  versioning,
  type VersionMode,
  withDot,
  withoutPast,
} from "./versions.ts";
import { Outbox } from "../outbox.ts";
import { KNOBS } from "../types/knobs.ts";

/**
 * A small cluster with an oracle. Replicas write and exchange siblings at random. Clients keep
 * contexts from reads or from their own writes. Independently of the clocks, the oracle records for
 * each write which writes it has seen, so it can check the clocks.
 */
const REPLICAS = 3;
const CLIENTS = 3;

type Act =
  | { kind: "write"; replica: number; client: number; blind: boolean }
  | { kind: "read"; replica: number; client: number }
  | { kind: "send"; from: number; to: number }
  /** All replicas merge and agree that no older copy exists, so each may clear its clocks. */
  | { kind: "agree" }
  /** A stand-in gives its record away, and remembers its actor (`former_actors.ts`). */
  | { kind: "hand-over"; from: number; to: number }
  | { kind: "forget"; replica: number };

const replica = fc.nat(REPLICAS - 1);
const client = fc.nat(CLIENTS - 1);
const USUAL = [
  fc.record({ kind: fc.constant("write" as const), replica, client, blind: fc.boolean() }),
  fc.record({ kind: fc.constant("read" as const), replica, client }),
  fc.record({ kind: fc.constant("send" as const), from: replica, to: replica }),
];
const acts: fc.Arbitrary<Act[]> = fc.array(fc.oneof(...USUAL), { maxLength: 40 });
const actsWithForgetting: fc.Arbitrary<Act[]> = fc.array(
  fc.oneof(
    ...USUAL,
    fc.constant({ kind: "agree" } as const),
    fc.record({ kind: fc.constant("forget" as const), replica }),
    fc.record({ kind: fc.constant("hand-over" as const), from: replica, to: replica }),
  ),
  { maxLength: 40 },
);

interface World {
  siblings: Siblings[];
  /** The writes that each replica has ever held or received. */
  known: Set<string>[];
  /** For each write, all writes in its causal past. */
  past: Map<string, Set<string>>;
  /** For each replica, the agreed siblings whose clocks it may still clear; null if none. */
  agreed: (Siblings | null)[];
  /** How often each replica has drawn an actor. */
  actors: number[];
  former: FormerActors;
  /** Replicas that have given their record away and not written since. */
  isFresh: boolean[];
}

/** Sets a replica's siblings. If they have lost its actor's last dot, it gets a new actor. */
function hold(world: World, at: number, after: Siblings): void {
  const before = world.siblings[at] ?? [];
  const actor = actorOf(world, at);
  world.siblings[at] = after;
  if (highestCounterIn(after, actor, 0) < highestCounterIn(before, actor, 0)) {
    world.actors[at] = (world.actors[at] ?? 0) + 1;
  }
}

function actorOf({ actors }: World, at: number): string {
  return `r${at}.${actors[at]}`;
}

function play(mode: VersionMode, script: readonly Act[], check?: (world: World) => void): World {
  const rules = versioning(mode);
  const world: World = {
    siblings: Array.from({ length: REPLICAS }, () => []),
    known: Array.from({ length: REPLICAS }, () => new Set()),
    past: new Map(),
    agreed: Array(REPLICAS).fill(null),
    actors: Array(REPLICAS).fill(0),
    former: new FormerActors(KNOBS.formerActorsMax, new Outbox()),
    isFresh: Array(REPLICAS).fill(false),
  };
  const contexts: (CausalContext | null)[] = Array(CLIENTS).fill(null);
  const seen = Array.from({ length: CLIENTS }, () => new Set<string>());
  let writes = 0;
  for (const act of script) {
    switch (act.kind) {
      case "write": {
        const name = `w${++writes}`;
        const context = act.blind ? EMPTY_CONTEXT : contexts[act.client] ?? EMPTY_CONTEXT;
        if (world.isFresh[act.replica] === true) {
          world.isFresh[act.replica] = false;
          const isKept = world.former.take(`${act.replica}`, context) !== undefined;
          if (!isKept) world.actors[act.replica] = (world.actors[act.replica] ?? 0) + 1;
        }
        const written = rules.write(world.siblings[act.replica] ?? [], {
          actor: actorOf(world, act.replica),
          context,
          value: name,
          contentType: "",
          nowUs: writes,
        });
        const past = new Set(act.blind ? [] : seen[act.client]);
        world.past.set(name, past);
        world.siblings[act.replica] = written.siblings;
        world.known[act.replica]?.add(name);
        for (const older of past) world.known[act.replica]?.add(older);
        contexts[act.client] = written.context;
        seen[act.client] = new Set([...past, name]);
        break;
      }
      case "read": {
        const siblings = world.siblings[act.replica] ?? [];
        contexts[act.client] = contextOf(siblings);
        const values = siblings.map((version) => version.value as string);
        seen[act.client] = new Set(values.flatMap((v) => [v, ...world.past.get(v) ?? []]));
        break;
      }
      case "send":
        hold(
          world,
          act.to,
          rules.merge(world.siblings[act.to] ?? [], world.siblings[act.from] ?? []),
        );
        for (const write of world.known[act.from] ?? []) world.known[act.to]?.add(write);
        break;
      case "agree": {
        const all = world.siblings.reduce((merged, each) => rules.merge(merged, each), []);
        const known = world.known.flatMap((each) => [...each]);
        for (let at = 0; at < REPLICAS; at++) {
          hold(world, at, all);
          for (const write of known) world.known[at]?.add(write);
          world.agreed[at] = all;
        }
        break;
      }
      case "hand-over": {
        if (act.from === act.to || world.isFresh[act.from] === true) break;
        const given = world.siblings[act.from] ?? [];
        hold(world, act.to, rules.merge(world.siblings[act.to] ?? [], given));
        for (const write of world.known[act.from] ?? []) world.known[act.to]?.add(write);
        world.former.note(`${act.from}`, given, actorOf(world, act.from));
        world.siblings[act.from] = [];
        world.known[act.from] = new Set();
        world.isFresh[act.from] = true;
        break;
      }
      case "forget": {
        const siblings = world.siblings[act.replica] ?? [];
        const agreed = world.agreed[act.replica] ?? null;
        world.agreed[act.replica] = null;
        if (agreed !== null && sameSiblings(agreed, siblings)) {
          hold(world, act.replica, withoutPast(siblings));
        }
        break;
      }
    }
    check?.(world);
  }
  return world;
}

/** Returns the writes that the replica knows of, except those that another known write has seen. */
function concurrentMaxima(world: World, at: number): string[] {
  const known = [...world.known[at] ?? []];
  return known
    .filter((write) => !known.some((other) => world.past.get(other)?.has(write)))
    .toSorted();
}

function values(siblings: Siblings): string[] {
  return siblings.map((version) => version.value as string).toSorted();
}

Deno.test("versions: with dvv the siblings are always exactly the concurrent maxima", async () => {
  await fc.assert(
    fc.property(acts, (script) => {
      play("dvv", script, (world) => {
        for (let at = 0; at < REPLICAS; at++) {
          assert.deepEqual(values(world.siblings[at] ?? []), concurrentMaxima(world, at));
        }
      });
    }),
    { numRuns: 2_000 },
  );
});

Deno.test("versions: so they are when records are given away, and agreed pasts forgotten one by one", async () => {
  await fc.assert(
    fc.property(actsWithForgetting, (script) => {
      const { siblings } = play("dvv", script, (world) => {
        for (let at = 0; at < REPLICAS; at++) {
          assert.deepEqual(values(world.siblings[at] ?? []), concurrentMaxima(world, at));
        }
      });
      const { merge } = versioning("dvv");
      const [a = [], b = [], c = []] = siblings;
      assert.deepEqual(merge(a, b), merge(b, a));
      assert.deepEqual(merge(merge(a, b), c), merge(a, merge(b, c)));
    }),
    { numRuns: 3_000 },
  );
});

Deno.test("versions: a dot that was forgotten is not issued again", () => {
  const at0 = { kind: "write", replica: 0, client: 0 } as const;
  const byReader = { kind: "write", replica: 1, client: 1, blind: false } as const;
  const world = play("dvv", [
    { ...at0, blind: true },
    { kind: "send", from: 0, to: 1 },
    { kind: "read", replica: 1, client: 1 },
    byReader,
    { kind: "agree" },
    { kind: "forget", replica: 0 },
    // With its old actor, replica 0 would reuse the first write's dot, which client 1 has seen.
    { ...at0, blind: true },
    { kind: "send", from: 0, to: 1 },
    byReader,
  ]);
  assert.deepEqual(values(world.siblings[1] ?? []), ["w3", "w4"]);
});

Deno.test("versions: with vector-clock nothing concurrent is lost, but superseded siblings remain", async () => {
  await fc.assert(
    fc.property(acts, (script) => {
      play("vector-clock", script, (world) => {
        for (let at = 0; at < REPLICAS; at++) {
          const held = values(world.siblings[at] ?? []);
          for (const write of concurrentMaxima(world, at)) assert.ok(held.includes(write));
        }
      });
    }),
    { numRuns: 300 },
  );
});

Deno.test("versions: lww keeps one version, and loses concurrent writes", () => {
  const lost: Act[] = [
    { kind: "write", replica: 0, client: 0, blind: true },
    { kind: "write", replica: 1, client: 1, blind: true },
    { kind: "send", from: 0, to: 1 },
  ];
  const world = play("lww", lost);
  assert.deepEqual(concurrentMaxima(world, 1), ["w1", "w2"]);
  assert.deepEqual(values(world.siblings[1] ?? []), ["w2"]);
});

Deno.test("versions: lww stamps are above all that writer and replica have seen", () => {
  const { write, merge } = versioning("lww");
  const at = (actor: string, siblings: Siblings, seenUs: number, nowUs: number) =>
    write(siblings, {
      actor,
      context: { clock: [], stampUs: seenUs },
      value: "",
      contentType: "",
      nowUs,
    });
  const a = at("a", [], 0, 10);
  assert.deepEqual(
    [a.version.stampUs, a.version.dot, a.context],
    [10, ["a", 1], {
      clock: [],
      stampUs: 10,
    }],
  );
  const over = at("a", a.siblings, 0, 5);
  assert.deepEqual([over.version.stampUs, over.version.dot], [11, ["a", 2]]);
  assert.equal(at("a", a.siblings, 20, 5).version.stampUs, 21);
  // With equal stamps, the greater actor wins, on every replica.
  const b = at("b", [], 0, 10);
  assert.deepEqual(merge(a.siblings, b.siblings), b.siblings);
  assert.deepEqual(merge(b.siblings, a.siblings), b.siblings);
  assert.deepEqual(merge(over.siblings, b.siblings), over.siblings);
});

Deno.test("versions: a vector clock keeps the ten entries that advanced last", () => {
  const { write } = versioning("vector-clock");
  const clock = Array.from({ length: 10 }, (_, i) => [`b${i}`, 1, 20 - i] as const);
  const context = { clock, stampUs: 0 };
  const { version } = write([], { actor: "a", context, value: "", contentType: "", nowUs: 30 });
  assert.deepEqual(version.clock, [["a", 1, 30], ...clock.slice(0, 9)]);
});

Deno.test("versions: with vector-clock a blind write restamps what it leaves beside it", () => {
  const { write } = versioning("vector-clock");
  const by = (siblings: Siblings, context: CausalContext, nowUs: number) =>
    write(siblings, { actor: "a", context, value: `${nowUs}`, contentType: "", nowUs });
  const first = by([], EMPTY_CONTEXT, 1);
  assert.deepEqual(first.version.clock, [["a", 1, 1]]);
  assert.deepEqual(first.context, { clock: [["a", 1, 1]], stampUs: 1 });
  const blind = by(first.siblings, EMPTY_CONTEXT, 2);
  assert.deepEqual(blind.siblings.map(({ clock }) => clock), [[["a", 2, 2]], [["a", 2, 2]]]);
  assert.deepEqual(blind.context, { clock: [], stampUs: 2 }, "it has not seen the first");
  assert.deepEqual(contextOf(blind.siblings), { clock: [["a", 2, 2]], stampUs: 2 });
  const both = by(blind.siblings, contextOf(blind.siblings), 3);
  assert.deepEqual(both.siblings, [both.version]);
});

Deno.test("versions: with vector-clock, Figure 3 of the paper comes out", () => {
  const { write } = versioning("vector-clock");
  const by = (actor: string, siblings: Siblings, context: CausalContext) =>
    write(siblings, { actor, context, value: "", contentType: "", nowUs: 1 });
  const clocks = ({ siblings }: { siblings: Siblings }) =>
    siblings.map(({ clock }) => clock.map(([actor, counter]) => actor + counter).join(" "));
  const d1 = by("x", [], EMPTY_CONTEXT);
  const d2 = by("x", d1.siblings, d1.context);
  const d3 = by("y", d2.siblings, d2.context);
  const d4 = by("z", d3.siblings, d2.context);
  assert.deepEqual(clocks(d4), ["x2 y1", "x2 z1"]);
  assert.deepEqual(clocks(by("x", d4.siblings, contextOf(d4.siblings))), ["x3 y1 z1"]);
  assert.deepEqual(clocks(by("z", d4.siblings, d4.context)), ["x2 y1", "x2 z2"]);
  // Only the version that z's counter would hide takes the new clock.
  assert.deepEqual(clocks(by("z", d4.siblings, d2.context)), ["x2 y1", "x2 z2", "x2 z2"]);
});

for (const mode of VERSION_MODES) {
  Deno.test(`versions: merge is commutative, associative and idempotent (${mode})`, async () => {
    const { merge } = versioning(mode);
    await fc.assert(
      fc.property(acts, (script) => {
        const [a = [], b = [], c = []] = play(mode, script).siblings;
        assert.deepEqual(merge(a, b), merge(b, a));
        assert.deepEqual(merge(merge(a, b), c), merge(a, merge(b, c)));
        assert.deepEqual(merge(a, a), a);
        assert.ok(sameSiblings(merge(a, merge(a, b)), merge(a, b)));
      }),
      { numRuns: 300 },
    );
  });

  Deno.test(`versions: siblings are the same after encoding and decoding (${mode})`, async () => {
    await fc.assert(fc.property(acts, (script) => {
      for (const siblings of play(mode, script).siblings) {
        assert.deepEqual(JSON.parse(JSON.stringify(siblings)), siblings);
      }
    }));
  });
}

Deno.test("versions: 100 interleaved writers leave 2 siblings with dvv, 100 with vector-clock", () => {
  const interleaved = (mode: VersionMode, actors = "a") => {
    const rules = versioning(mode);
    const contexts: (CausalContext | null)[] = [null, null];
    let siblings: Siblings = [];
    for (let write = 0; write < 100; write++) {
      const written = rules.write(siblings, {
        actor: actors.charAt(write % actors.length),
        context: contexts[write % 2] ?? EMPTY_CONTEXT,
        value: `w${write}`,
        contentType: "",
        nowUs: write,
      });
      siblings = written.siblings;
      contexts[write % 2] = written.context;
    }
    return siblings.length;
  };
  assert.equal(interleaved("dvv"), 2);
  assert.equal(interleaved("vector-clock"), 100);
  assert.equal(interleaved("vector-clock", "ab"), 2, "each writer has a coordinator of its own");
});

Deno.test("versions: the context of a write covers its own dot, but not an adjacent one", () => {
  const once = withDot(EMPTY_CONTEXT, ["a", 2]);
  assert.deepEqual(once, { clock: [], stampUs: 0, dots: [["a", 2]] });
  assert.deepEqual(withDot(once, ["a", 1]), { clock: [["a", 2]], stampUs: 0 });
  assert.deepEqual(withDot(once, ["a", 2]), once, "a dot of two siblings counts once");
});

Deno.test("versions: the number of detached dots is limited, and the lowest are dropped", () => {
  let context: CausalContext = EMPTY_CONTEXT;
  for (let n = 1; n <= 100; n++) context = withDot(context, ["a", 2 * n]);
  assert.equal(context.dots?.length, 32);
  assert.deepEqual(context.dots?.[0], ["a", 138]);
  assert.deepEqual(context.dots?.at(-1), ["a", 200]);
  // The dots with the lowest counters are dropped, whichever actor they belong to.
  const last = withDot(withDot(context, ["b", 300]), ["b", 2]);
  assert.deepEqual(last.dots?.slice(-2), [["a", 200], ["b", 300]]);
});

Deno.test("versions: a new dot is above all of its actor that the writer has seen, and no higher", () => {
  const { write } = versioning("dvv");
  const dots = [["a", 5], ["b", 9]] as const;
  const context = { clock: [["a", 2]] as const, dots, stampUs: 0 };
  const by = (actor: string, siblings: Siblings) =>
    write(siblings, { actor, context, value: "", contentType: "", nowUs: 1 }).version;
  const version = by("a", []);
  assert.deepEqual(version.dot, ["a", 6]);
  assert.deepEqual(by("c", [version]).dot, ["c", 1]);
});

Deno.test("versions: a reader has seen all that the writers of the siblings had", () => {
  const version = { value: "", contentType: "", dot: ["b", 1], stampUs: 7 } as const;
  assert.deepEqual(contextOf([]), EMPTY_CONTEXT);
  assert.deepEqual(contextOf([{ ...version, clock: [["a", 2]], dots: [["a", 5]] }]), {
    clock: [["a", 2], ["b", 1]],
    stampUs: 7,
    dots: [["a", 5]],
  });
  // A version's dot is not added back to a vector clock that truncation has shortened.
  const truncated = [["a", 2, 5]] as const;
  assert.deepEqual(contextOf([{ ...version, clock: truncated }]), { clock: truncated, stampUs: 7 });
});

Deno.test("versions: two are the same if their dots, clocks and times are", () => {
  const version: Version = {
    value: "",
    contentType: "",
    dot: ["a", 3],
    clock: [["a", 1], ["b", 2]],
    stampUs: 7,
  };
  const others: Partial<Version>[] = [
    { dot: ["a", 4] },
    { dot: ["c", 3] },
    { clock: [["a", 1]] },
    { clock: [["a", 1], ["b", 1]] },
    { clock: [["a", 1], ["c", 2]] },
    { dots: [["b", 5]] },
    { stampUs: 8 },
  ];
  assert.equal(sameSiblings([version], [structuredClone(version)]), true);
  assert.equal(sameSiblings([version], []), false);
  for (const other of others) {
    assert.equal(sameSiblings([version], [{ ...version, ...other }]), false, JSON.stringify(other));
  }
});

Deno.test("versions: a version's past is all that its writer had seen", () => {
  const version = { value: "", contentType: "", dot: ["a", 9], stampUs: 0 } as const;
  const dots = [["b", 3], ["b", 5], ["c", 7]] as const;
  assert.equal(pastOf({ ...version, clock: [["a", 8]], dots }), 4);
  assert.equal(pastOf({ ...version, clock: [] }), 0);
});
