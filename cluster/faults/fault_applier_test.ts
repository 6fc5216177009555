/**
 * Tests that a node reaches the state that its faults call for, even if they change during an
 * action.
 */
import { deepEqual, equal, notDeepEqual, rejects } from "node:assert/strict";
import { join } from "node:path";
import { kindsWith } from "../../lib/faults/fault_table.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { drawFault, plainDice } from "../../lib/simulation/scenario/swarm_faults.ts";
import { withDirectory } from "../../tests/support/live_cluster.ts";
import {
  type FaultRequest,
  LaunchError,
  type NodeProcess,
  type NodeState,
} from "../launcher/launcher.ts";
import { FaultApplier, type FaultTarget } from "./fault_applier.ts";

const CRASH = { kind: "crash", node: "n1" } as const;
const PAUSE = { kind: "pause", node: "n1" } as const;
const loss = (probability: number) => ({ kind: "loss", probability } as const);

/** A node that records its actions and lets the test decide how long they take. */
class FakeNode implements FaultTarget {
  readonly done: string[] = [];
  state: NodeState = "running";
  isMember = true;
  /** A hook that runs in the middle of each of the node's actions. */
  meanwhile: () => void | Promise<void> = () => {};
  private starts = 1;

  constructor(readonly data = "") {}

  get nodes(): NodeProcess[] {
    const { state, data } = this;
    const pid = state === "running" || state === "paused" ? this.starts : null;
    return this.isMember ? [{ id: "n1", url: "", pid, data, state, exit: null }] : [];
  }

  readonly kill = () => this.act("kill", "killed");
  readonly stop = () => this.act("stop", "stopped");
  readonly pause = () => this.act("pause", "paused");
  readonly resume = () => this.act("resume", "running");
  readonly restart = () => this.act("restart", "running").then(() => void this.starts++);
  readonly setFaults = (_: string, request: FaultRequest | null) =>
    this.act(Object.values(request?.links?.[0] ?? ["no faults"]).join(" "), this.state);

  private async act(name: string, state: NodeState): Promise<void> {
    this.done.push(name);
    await this.meanwhile();
    this.state = state;
  }
}

/** Runs `body` with a node whose directory has one file, which holds "first". */
function withDisk(
  body: (node: FakeNode, applier: FaultApplier, file: string) => Promise<void>,
): Promise<void> {
  return withDirectory(async (directory) => {
    const node = new FakeNode(join(directory, "n1"));
    Deno.mkdirSync(node.data);
    Deno.writeTextFileSync(join(node.data, "file"), "first");
    await body(node, new FaultApplier(node), join(node.data, "file"));
  });
}

const filesOf = ({ data }: FakeNode) => [...Deno.readDirSync(data)].map(({ name }) => name);

Deno.test("applier: a node is killed to go down and restarted to come up, each only once", async () => {
  const node = new FakeNode();
  const ending: string[] = [];
  const applier = new FaultApplier(node, { onEnding: (id) => ending.push(`${id} ${node.state}`) });
  for (const faults of [[CRASH], [CRASH, { ...CRASH }], [CRASH], [], []]) await applier.set(faults);
  deepEqual(node.done, ["kill", "restart"]);
  deepEqual(ending, ["n1 running"]);
});

Deno.test("applier: a crash that ends as it begins still happens", async () => {
  const node = new FakeNode();
  const applier = new FaultApplier(node);
  await Promise.all([applier.set([CRASH]), applier.set([])]);
  deepEqual(node.done, ["kill", "restart"]);
});

Deno.test("applier: a change during an action is applied after it", async () => {
  const node = new FakeNode();
  const applier = new FaultApplier(node);
  node.meanwhile = () => {
    node.meanwhile = () => {};
    applier.set([]);
    applier.set([PAUSE]);
    equal(applier.isSettled, false);
  };
  await applier.set([CRASH]);
  deepEqual(node.done, ["kill", "restart", "pause"]);
  await applier.set([]);
  equal(node.done.at(-1), "resume");
  equal(applier.isSettled, true);
});

Deno.test("applier: faults are set again on a new process, and on a paused one when it resumes", async () => {
  const node = new FakeNode();
  const applier = new FaultApplier(node);
  await applier.set([loss(0.5)]);
  await applier.set([loss(0.5), { kind: "restart", node: "n1" }]);
  await applier.set([loss(0.1), PAUSE]);
  await applier.set([loss(0.1)]);
  await applier.set([]);
  deepEqual(node.done, [
    ...["loss 0.5", "stop", "restart", "loss 0.5"],
    ...["pause", "resume", "loss 0.1", "no faults"],
  ]);
});

Deno.test("applier: a node that it has not killed or paused stays so", async () => {
  for (const state of ["crashed", "killed", "paused"] as const) {
    const node = new FakeNode();
    node.state = state;
    await new FaultApplier(node).set([loss(1)]);
    deepEqual(node.done, []);
  }
});

Deno.test("applier: a wiped node stays down as long as desired, and comes back empty", () =>
  withDisk(async (node, applier) => {
    await applier.set([{ kind: "wipe", node: "n1" }]);
    deepEqual(node.done, ["kill"]);
    await applier.set([]);
    deepEqual([node.done, filesOf(node)], [["kill", "restart"], []]);
  }));

Deno.test("applier: each restore brings back the disk of its own backup", () =>
  withDisk(async (node, applier, file) => {
    const restore = () => ({ kind: "restore", node: "n1" } as const);
    const [older, newer] = [restore(), restore()];
    await applier.backUp(older);
    deepEqual(node.done, ["stop", "restart"]);
    Deno.writeTextFileSync(file, "second");
    await applier.backUp(newer);
    Deno.writeTextFileSync(`${file} of later`, "");
    await applier.set([older]);
    deepEqual([filesOf(node), Deno.readTextFileSync(file)], [["file"], "first"]);
    await applier.set([newer]);
    deepEqual([node.state, Deno.readTextFileSync(file)], ["killed", "second"]);
  }));

Deno.test("applier: a node starts between its backup and the restore, however close they are", () =>
  withDisk(async (node, applier) => {
    const restore = { kind: "restore", node: "n1" } as const;
    await Promise.all([applier.backUp(restore), applier.set([restore])]);
    deepEqual(node.done, ["stop", "restart", "kill"]);
  }));

Deno.test("applier: a disk is back when the last of its unmounts has ended", () =>
  withDisk(async (node, applier, file) => {
    const unmount = () => ({ kind: "unmount", node: "n1" } as const);
    const [first, second] = [unmount(), unmount()];
    for (const faults of [[first], [first, second], [second]]) await applier.set(faults);
    deepEqual([node.done, filesOf(node)], [["kill", "restart"], []]);
    await applier.set([CRASH]);
    deepEqual(node.done.slice(2), ["kill"]);
    await applier.set([]);
    deepEqual([node.state, Deno.readTextFileSync(file)], ["running", "first"]);
  }));

Deno.test("applier: a failed action is an error, unless its process or its node is gone", async () => {
  const failing = (change: Partial<FakeNode>) => {
    const node = new FakeNode();
    node.meanwhile = () => {
      Object.assign(node, change);
      throw new LaunchError("failed", "no answer");
    };
    return new FaultApplier(node);
  };
  await rejects(failing({}).set([loss(1)]), /no answer/);
  await rejects(failing({ state: "crashed" }).set([PAUSE]), /no answer/);
  await failing({ state: "killed" }).set([loss(1)]);
  await failing({ isMember: false }).set([CRASH]);
});

Deno.test("applier: nothing is done after it is closed", async () => {
  const node = new FakeNode();
  const applier = new FaultApplier(node);
  node.meanwhile = () => applier.close();
  await applier.set([{ kind: "restart", node: "n1" }]);
  deepEqual(node.done, ["stop"]);
});

Deno.test("applier: every kind of fault of a node that processes can run does something to it", async () => {
  const dice = {
    ...plainDice(SeededRandom.from(1), ["n1"], 100),
    fragile: ["n1"],
    mayChange: true,
  };
  const disk = { load: "1", store: "1" };
  const kinds = kindsWith(({ simulatorOnly, group }) =>
    simulatorOnly === null && group !== "link" && group !== "membership"
  );
  for (const kind of kinds) {
    await withDisk(async (node) => {
      await new FaultApplier(node, { disk }).set(drawFault(kind, dice));
      notDeepEqual(node.done, [], `${kind} does nothing on real processes`);
    });
  }
});
