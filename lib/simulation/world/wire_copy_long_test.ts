import assert from "node:assert/strict";
import type { Effect, Event } from "../../dynamo/types/events.ts";
import type { Version } from "../../dynamo/versions/versions.ts";
import { runScenario } from "../run.ts";
import { swarmScenario } from "../scenario/swarm.ts";
import { JSON_WIRE } from "./wire_copy.ts";

/** Returns all objects in the value, including the value itself if it is an object. */
function objectsIn(value: unknown): object[] {
  if (typeof value !== "object" || value === null) return [];
  return [value, ...Object.values(value).flatMap(objectsIn)];
}

/**
 * Returns the data that an event or effect sends or stores, together with the wire's copy of it.
 */
function withCopy(step: Event | Effect): readonly [unknown, unknown] | null {
  switch (step.kind) {
    case "client":
      return [step.request, JSON_WIRE.clientRequest(step.request)];
    case "call":
      return [step.request, JSON_WIRE.peerRequest(step.request)];
    case "respond":
      return [step.reply, JSON_WIRE.reply(step.reply)];
    case "load":
    case "store":
      return [step, JSON_WIRE.diskRequest(step)];
    case "loaded":
    case "stored":
      return [step, JSON_WIRE.diskAnswer(step)];
    default:
      return null;
  }
}

Deno.test("wire: in random runs each copy is the same as through JSON, and shares nothing", () => {
  const names = new Set<string>();
  const check = (step: Event | Effect) => {
    const [original, copy] = withCopy(step) ?? [null, null];
    assert.deepEqual(copy, JSON.parse(JSON.stringify(original)));
    const originals = new Set(objectsIn(original));
    assert.deepEqual(objectsIn(copy).filter((each) => originals.has(each)), []);
    for (const each of originals) Object.keys(each).forEach((name) => names.add(name));
  };
  for (let seed = 1; seed <= 25; seed++) {
    const { violations } = runScenario(swarmScenario(seed), {
      json: false,
      tracer: { stepped: (_node, event, effects) => [event, ...effects].forEach(check) },
    });
    assert.deepEqual(violations, []);
  }
  const optional = ["dots", "hintFor", "hints", "holder", "actor", "fastest", "requestId"];
  assert.deepEqual(optional.filter((name) => !names.has(name)), []);
});

Deno.test("wire: a number that JSON would turn into null is an error", () => {
  const sound: Version = { value: "", contentType: "", dot: ["a", 1], clock: [], stampUs: 1 };
  const versions: Partial<Version>[] = [
    { dot: ["a", NaN] },
    { clock: [["a", Infinity]] },
    { clock: [["a", 1, NaN]] },
    { dots: [["a", NaN]] },
    { stampUs: NaN },
  ];
  const put = { method: "replica.put", key: "k", purpose: "repair" } as const;
  const copies = [
    ...versions.map((wrong) => () =>
      JSON_WIRE.peerRequest({ ...put, siblings: [{ ...sound, ...wrong }] })
    ),
    () => JSON_WIRE.peerRequest({ ...put, siblings: [sound], era: NaN }),
    () => JSON_WIRE.clientRequest({ method: "get", key: "k", timeoutMs: Infinity }),
    () =>
      JSON_WIRE.clientRequest({ method: "delete", key: "k", context: { clock: [], stampUs: NaN } }),
  ];
  for (const copy of copies) assert.throws(copy, /JSON cannot carry/);
});
