import "./mod.ts";
import assert from "node:assert/strict";
import http from "node:http";
import { fuzz, simulate } from "../client/simulation.ts";

const CALM = { seeds: 4, nodes: 1, kinds: [] };
const errorOf = (call) => call.then(() => assert.fail("passed"), (error) => error);
const writes = (cluster) => cluster.client().put("k", "v");

Deno.test("strict: a warning rejects the call, unless the function fails", async () => {
  // Listing this fault causes a warning unless the function declares the process.
  const faults = [{ kind: "restart", atMs: 1, node: "process shop" }];
  for (const [call, options] of [[fuzz, CALM], [simulate, { nodes: 1 }]]) {
    const strict = { ...options, faults, strict: true };
    const { warnings } = await call({ ...options, faults }, writes);
    const error = await errorOf(call(strict, writes));
    assert.ok(error.message.includes(`fails for 1 warning:\n- ${warnings[0]}\n  To waive`));
    assert.deepEqual(error.warnings, warnings);
    const declares = (cluster) => cluster.process("shop", () => {});
    assert.deepEqual((await call(strict, declares)).warnings, []);
    await assert.rejects(call({ strict: "yes" }, writes), /strict must be/);
  }
  let runs = 0;
  const failsLater = () => assert.notEqual(++runs, 3, "real");
  await assert.rejects(fuzz({ ...CALM, faults, strict: true }, failsLater), { message: /^real/ });
});

Deno.test("strict: the line that a warning prints waives that warning, and no other", async () => {
  const faults = [{ kind: "restart", atMs: 1, node: "process shop" }];
  const run = (strict) => fuzz({ ...CALM, faults, strict }, () => false);
  const linesOf = async (strict) =>
    [...(await errorOf(run(strict))).message.matchAll(/strict: { allow: (.*) }$/gm)]
      .map(([, list]) => JSON.parse(list));
  const both = await linesOf(true);
  assert.deepEqual(both, [["undeclared-process"], ["returned-false"], both[0].concat(both[1])]);
  const one = await linesOf({ allow: both[0] });
  assert.deepEqual(one, [["undeclared-process", "returned-false"]]);
  assert.deepEqual((await run({ allow: one[0] })).warnings, []);
  await assert.rejects(run({ allow: [] }), /2 warnings/);
  await assert.rejects(run({ allow: ["raec"] }), /strict.allow must be .* race, .*raec/);
  for (const strict of [{}, { allow: "race" }, { allow: [], deny: [] }, ["race"]]) {
    await assert.rejects(run(strict), /strict must be true, false, or an object such as/);
  }
});

Deno.test("fuzz: a failure names the year only if the test has read the date", async () => {
  const messageOf = async (read) =>
    (await errorOf(fuzz(CALM, async (cluster) => {
      cluster.process("shop", () => Deno.serve(() => new Response(`${read()}`)));
      assert.fail(await (await fetch("http://localhost:8000")).text());
    }))).message;
  assert.match(await messageOf(() => new Date()), /the year is 2025/);
  assert.doesNotMatch(await messageOf(() => performance.now()), /2025/);
});

Deno.test("fuzz: it warns if most seeds are unproven, and not if some are", async () => {
  const writingIn = (share) =>
    fuzz(
      { seeds: 20, nodes: 1, kinds: ["clock-skew"] },
      (cluster) => cluster.random() < share ? writes(cluster) : cluster.client().get("k"),
    );
  assert.match((await writingIn(0.2)).warnings.join(), /in 1\d of 20 seeds \(unproven\)/);
  assert.doesNotMatch((await writingIn(0.8)).warnings.join(), /unproven/);
});

Deno.test("fuzz: a server that no seed asks is warned of once", async () => {
  const serving = (askedShare, portOf = () => 3000) => async (cluster) => {
    const port = portOf();
    cluster.process("shop", () => http.createServer((_, response) => response.end()).listen(port));
    if (cluster.random() < askedShare) await fetch(`http://localhost:${port}`);
    await writes(cluster);
  };
  const warningsOf = async (run, kinds = []) =>
    (await fuzz({ seeds: 8, nodes: 1, kinds }, run)).warnings.join("|");
  assert.match(await warningsOf(serving(0)), /^The server of process shop at \S+3000 [^|]*$/);
  assert.match(await warningsOf(serving(0), ["clock-skew"]), /^Process shop had no [^|]*$/);
  assert.equal(await warningsOf(serving(0.5)), "");
  assert.equal(await warningsOf(serving(0.5, () => 3000 + Math.floor(Math.random() * 999))), "");
  assert.deepEqual((await simulate({ nodes: 1 }, serving(0))).warnings, []);
});

Deno.test("fuzz: a server that fails every request is warned of, and so is an assertion that it hides", async () => {
  const warningsOf = async (handler) => {
    const { warnings } = await fuzz(CALM, async (cluster) => {
      cluster.process("shop", () => Deno.serve(handler), { restart: true });
      for (const method of ["GET", "PUT"]) {
        await fetch("http://localhost:8000", { method }).catch(() => {});
      }
    });
    return warnings.join("|");
  };
  const answer = (status) => new Response(null, { status });
  const failing = /^The server of process shop at \S+ has failed every request[^|]*$/;
  assert.match(await warningsOf(() => answer(500)), failing);
  assert.match(await warningsOf(() => Deno.exit(1)), failing);
  assert.match(
    await warningsOf(({ method }) => answer(method === "GET" ? 404 : 503)),
    /^The route PUT \/ of process shop [^|]*$/,
  );
  assert.match(
    await warningsOf(({ method }) => assert.equal(method, "GET", "no get") ?? answer(200)),
    /^Seed 1 .* Deno.serve .*: no get[^|]*\|The route PUT [^|]*$/,
  );
});

Deno.test("fuzz: a failure that earlier runs cause names state in a module", async () => {
  const messageOf = async (run) => (await errorOf(fuzz(CALM, run))).message;
  const withRoomFor = (starts) => (cluster) => {
    cluster.process("worker", () => assert.ok(starts-- > 0, "full"));
    return cluster.restart("worker");
  };
  for (
    const [starts, finding] of [
      [1, /^full\n\nSeed 1 fails with/],
      [2, /^full\n\nSeed 1 passed, and then failed in a second run[^]*from: 1, seeds: 1 /],
      [4, /^full\n\nSeed 2 fails. Seed 1 passed earlier[^]*from: 1, seeds: 2 /],
      [12, /^full\n\nSeed 1 passed, and then[^]*from: 1, seeds: 4 /],
    ]
  ) {
    const message = await messageOf(withRoomFor(starts));
    assert.match(message, finding);
    assert.match(message, /state in a module[^]*cluster\.onEnd/);
  }
  let first;
  const real = await messageOf(({ random }) => {
    const drawn = random();
    assert.equal(drawn, first ??= drawn);
  });
  assert.match(real, /Seed 2 fails with/);
  assert.doesNotMatch(real, /module/);
});

Deno.test("strict: with a library's own state waived, a test passes, and a failure is shrunk", async () => {
  let ids = 0;
  const run = (isRight) => async (cluster) => {
    const { outcome } = await cluster.client().put(`order${ids++}`, "7");
    assert.ok(isRight || outcome === "ok", "refused");
  };
  const options = { seeds: 30, nodes: 1, kinds: ["crash"] };
  const refused = await errorOf(fuzz({ ...options, strict: true }, run(true)));
  assert.match(refused.message, /second run[^]*nanoid[^]*allow: \["not-repeatable"\]/);
  const strict = { allow: ["not-repeatable", "unproven"] };
  ids = 0;
  assert.deepEqual((await fuzz({ ...options, strict }, run(true))).warnings, []);
  assert.equal(ids, 30, "no seed runs twice");
  const { message } = await errorOf(fuzz({ ...options, strict }, run(false)));
  assert.match(message, /fails with 1 drawn fault[^]*failed in the same way[^]*in a new process/);
  assert.doesNotMatch(message, /did not repeat|depends on something else/);
});

Deno.test("fuzz: a seed that fails for what an earlier one left says so, also if it repeats", async () => {
  let latestMs = 0;
  const { message } = await errorOf(
    fuzz({ ...CALM, strict: { allow: ["not-repeatable"] } }, async (cluster) => {
      await cluster.sleep(1_000 * cluster.random());
      latestMs = Math.max(latestMs, Date.now());
      assert.equal(latestMs, Date.now());
    }),
  );
  assert.match(message, /If that seed alone passes, it depends on earlier runs/);
});

Deno.test("fuzz: two runs that differ only in a value's bytes say so", async () => {
  let runs = 0;
  const run = (cluster) => cluster.client().put("k", new Uint8Array([255, runs++]));
  assert.match((await fuzz(CALM, run)).warnings[0], /2 B.*\n.*2 B.*\nThey differ in their bytes/);
});
