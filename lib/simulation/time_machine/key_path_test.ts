import assert from "node:assert/strict";
import { Run } from "../run.ts";
import { parseScenario } from "../scenario/scenario.ts";
import { holdersOf } from "./frame.ts";
import { frameOf } from "./frame_maker.ts";
import { ValueNames } from "./value_names.ts";

/**
 * Returns a scenario in which n1 misses puts, and anti-entropy repairs them. It has more keys than
 * a frame lists.
 */
const scenarioWith = (treeFanOut: number) =>
  parseScenario({
    config: { partitions: 8, antiEntropyIntervalMs: 100 },
    knobs: { treeFanOut },
    stored: { keys: 500 },
    workload: { operations: 500, keys: 400, acts: { put: 1 } },
    faults: [{ kind: "crash", atMs: 1, node: "n1", downMs: 50 }],
  });
const frameFor = (run: Run, key: string | null) =>
  frameOf(run, run.simulation.now, new ValueNames(run.driver.history), key);

Deno.test("key path: a frame has the chosen key, and the hashes of the nodes' own trees", () => {
  for (const fanOut of [4, 16]) {
    const run = Run.start(scenarioWith(fanOut));
    run.finish();
    const { simulation, driver } = run;
    for (const key of ["k400", [...driver.keys].at(-1) as string, "never written"]) {
      const { keys, path } = frameFor(run, key);
      assert.deepEqual([keys.length, keys.at(-1)?.key], [201, key]);
      assert.ok(path !== null);
      const inRange = [...driver.keys].filter((each) =>
        simulation.ring.rangeOfKey(each) === path.range &&
        simulation.machines.some(({ disk }) => disk.peek(each))
      );
      const counts = path.rows.map(({ branches }) => branches.map(({ keyCount }) => keyCount));
      assert.deepEqual(counts[0], [inRange.length]);
      assert.equal(counts[1]?.reduce((sum, count) => sum + count), inRange.length);
      assert.deepEqual(counts.slice(1, 4).map(({ length }) => length), [fanOut, fanOut, fanOut]);
      for (const [i, owner] of path.owners.entries()) {
        const { replica } = simulation.machine(simulation.indexOf(owner));
        const tree = replica?.trees.tree(path.grid, path.range);
        for (const [level, { branches }] of path.rows.slice(0, -1).entries()) {
          const own = branches.map(({ id }) => tree?.hash(level, id as number));
          assert.deepEqual(branches.map(({ hashes }) => hashes[i]), own);
        }
      }
    }
  }
});

Deno.test("frame: it tells who holds a stored key, and follows each change of a disk", () => {
  const faults = [
    { kind: "wipe", atMs: 20, node: "n2", downMs: 10 },
    { kind: "disk-corrupt", atMs: 40, node: "n3", records: 20 },
  ];
  const workload = { operations: 60, keys: 5, think: "10" };
  const run = Run.start(parseScenario({ stored: { keys: 30 }, workload, faults }));
  while (!run.advance(25)) {
    const frame = frameFor(run, "k0");
    assert.deepEqual(frame, frameFor(run.clone(), "k0"));
    for (const key of run.driver.keys) {
      const holders = run.simulation.machines.filter(({ disk }) => disk.peek(key) !== undefined);
      const told = holdersOf(key, frame, run.scenario.stored);
      assert.deepEqual(told.toSorted(), holders.map(({ id }) => id));
    }
  }
});
