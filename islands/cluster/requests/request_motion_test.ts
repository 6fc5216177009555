import assert from "node:assert/strict";
import { placeOf } from "../../../components/time_scale.ts";
import { requestEvent } from "../../../tests/dashboard/page_examples.ts";
import {
  advanceReplay,
  AT_ONCE_MAX,
  motionOf,
  movingAt,
  REPLAY_MS,
  replayOf,
  RequestsInMotion,
} from "./request_motion.ts";
import { timingOf } from "../../../components/plots/request_timing.ts";

const event = requestEvent({
  tookUs: 9_000,
  replicas: [
    { node: "n1", primary: true, outcome: "answered", sentUs: 0, answeredUs: 400 },
    { node: "n2", primary: true, outcome: "answered", sentUs: 1_000, answeredUs: 9_000 },
    {
      node: "n3",
      primary: true,
      outcome: "failed",
      sentUs: 1_000,
      answeredUs: 3_000,
      reason: "refused",
    },
  ],
});
const timing = timingOf(event);

Deno.test("a request goes from the client over its coordinator to the replicas, and back", () => {
  const motion = motionOf(timing);
  const ways = (ms: number) =>
    movingAt(motion, ms).map(({ from, to, isReply, isLost }) =>
      `${from ?? "client"}>${to ?? "client"}${isReply ? " reply" : ""}${isLost ? " lost" : ""}`
    );
  assert.deepEqual(ways(motion.fromMs), ["client>n1"]);
  assert.deepEqual(ways(0.5), []);
  assert.deepEqual(ways(2), ["n1>n2", "n1>n3 lost"]);
  assert.deepEqual(ways(6), ["n2>n1 reply"]);
  assert.deepEqual(ways(9.1), ["n1>client reply"]);
  const shares = movingAt(motion, 2).map(({ share }) => share);
  assert.deepEqual(shares, [0.25, 0.3], "a lost message does not arrive");
});

Deno.test("under load a sample of the requests is drawn, and none stays", () => {
  const requests = new RequestsInMotion();
  for (let i = 0; i < 1_000; i++) requests.add(event, i / 10);
  assert.ok(requests.at(100).length <= 2 * AT_ONCE_MAX);
  assert.equal(requests.isMoving.value, true);
  assert.deepEqual(requests.at(5_000), []);
  assert.equal(requests.isMoving.value, false);
  requests.add(event, 5_000);
  assert.equal(requests.isMoving.value, true);
});

Deno.test("a replay takes seconds instead of milliseconds, can stand still, and ends", () => {
  const replay = replayOf(timing);
  const half = advanceReplay(replay, REPLAY_MS / 2);
  assert.ok(half !== null);
  const { steps } = replay.motion;
  assert.ok(Math.abs(placeOf(steps, half.atMs) - (steps.length - 1) / 2) < 1e-9);
  const paused = { ...half, isPlaying: false };
  assert.equal(advanceReplay(paused, REPLAY_MS), paused);
  assert.equal(advanceReplay(half, REPLAY_MS), null);
});
