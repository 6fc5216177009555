import "./mod.ts";
import assert from "node:assert/strict";
import http from "node:http";
import { fuzz } from "../client/simulation.ts";

/** The ways in which a test can write. Each entry returns a function that puts a key. */
const WRITERS = {
  "a client": (cluster) => (key) => cluster.client().put(key, "v"),
  "run()": (cluster) => {
    const shop = cluster.process("shop", () => cluster.client());
    return (key) => shop.run((client) => client.put(key, "v")).catch(() => {});
  },
  "a server": (cluster) => {
    const handler = ({ url }, response) =>
      cluster.client().put(url.slice(1), "v").then(() => response.end());
    cluster.process("shop", () => http.createServer(handler).listen(3000));
    return (key) => fetch(`http://localhost:3000/${key}`, { method: "PUT" }).catch(() => {});
  },
};

/** Test programs as words, with their expected verdicts. A single letter is a put of that key. */
const SHAPES = [
  ["a settle b", "unfaulted"],
  ["a settle b c read", "unfaulted"],
  ["a settle a settle read", "unfaulted"],
  ["a heal b c d settle read", "unfaulted"],
  ["a b c d e f settle a b read", "unfaulted"],
  ["a b c d e f g h i settle w x y z settle read", "unfaulted"],
  ["heartbeat a b settle a b c settle read", "unfaulted"],
  ["a b settle worker wait settle read", "unfaulted"],
  ["settle a b settle read read read", "faulted"],
  ["a settle read a", "faulted"],
  ["a b c settle d e read", "faulted"],
  ["a a a a settle a a read", "faulted"],
  ["a b c d settle a settle read", "faulted"],
  ["a b c heal a b settle read", "faulted"],
  ["a b settle delete delete delete", "faulted"],
  ["a settle crash a b c settle read", "faulted"],
  ["timer a b settle wait settle read", "faulted"],
  ["heartbeat worker a b settle wait c wait settle read", "faulted"],
  ["worker a b settle restart wait settle read", "faulted"],
];

async function perform(shape, cluster, put) {
  const client = cluster.client();
  const repeating = (keyOf) => () => setInterval(() => client.put(keyOf(), "v"), 3_000).unref();
  const steps = {
    settle: cluster.settle,
    heal: cluster.heal,
    read: () => client.get("a"),
    delete: () => client.delete("a"),
    wait: () => cluster.sleep(20_000),
    crash: () => cluster.crash("n3"),
    restart: () => cluster.restart("worker"),
    timer: repeating(() => "beat"),
    heartbeat: () => cluster.process("heart", repeating(() => "beat")),
    worker: () => cluster.process("worker", repeating(() => `job ${cluster.nowMs}`)),
  };
  for (const step of shape.split(" ")) await (step.length === 1 ? put(step) : steps[step]());
}

for (const [way, writerOf] of Object.entries(WRITERS)) {
  Deno.test(`fuzz: a test after its fixture is unfaulted, and checks are not, through ${way}`, async () => {
    const found = [];
    for (const [shape] of SHAPES) {
      const run = (cluster) => perform(shape, cluster, writerOf(cluster));
      const { unfaulted, warnings } = await fuzz({ seeds: 7, nodes: 3 }, run);
      const isWarned = warnings.some((text) => text.includes("(unfaulted)"));
      assert.equal(isWarned, unfaulted > 3, shape);
      found.push([shape, isWarned ? "unfaulted" : "faulted"]);
    }
    assert.deepEqual(found, SHAPES);
  });
}

Deno.test("fuzz: a fixture in setup does not hide a test that shows nothing", async () => {
  const options = { seeds: 7, nodes: 3, setup: (cluster) => cluster.client().put("a", "v") };
  const late = await fuzz(
    options,
    (cluster) => perform("read read read settle b c", cluster, WRITERS["a client"](cluster)),
  );
  assert.match(late.warnings.join(), /the writes after settle/);
  const misspelt = await fuzz(options, async (cluster) => {
    cluster.process(
      "shop",
      () => http.createServer((_, answer) => answer.writeHead(404).end()).listen(3000),
    );
    await fetch("http://localhost:3000/odrers").catch(() => {});
    await perform("settle read", cluster);
  });
  assert.match(misspelt.warnings.join(), /No process has sent a request to the cluster/);
});

Deno.test("fuzz: without splits, faults still meet most seeds of a process with one put", async () => {
  const { unfaulted } = await fuzz({ seeds: 200, nodes: 3, kinds: ["pause"] }, async (cluster) => {
    await cluster.process("p", () => cluster.client()).run((client) => client.put("k", "v"));
  });
  assert.ok(unfaulted <= 80, `${unfaulted} of 200 are unfaulted`);
});
