/** The three answers of `/ready`, from real processes. */
import { deepEqual, equal, match } from "node:assert/strict";
import { once } from "node:events";
import http from "node:http";
import https from "node:https";
import { json, text } from "node:stream/consumers";
import { until, withSite } from "../process/site_under_test.ts";
import { askNode } from "../rpc/one_shot_call.ts";
import { CERT, KEY, NEW_CERT, NEW_KEY } from "../rpc/testing/certificates.ts";

const PROBES = ["/ready", "/ready?quorum", "/ready?started"];

/**
 * Returns the status of each of the three probes, and the title and detail of the first that fails.
 */
async function probe(url) {
  const { get } = url.startsWith("https") ? https : http;
  const answers = await Promise.all(PROBES.map(async (path) => {
    const [answer] = await once(
      get(url + path, { ca: [CERT, NEW_CERT], agent: false }),
      "response",
    );
    return { code: answer.statusCode, ...await json(answer) };
  }));
  return {
    ...answers.find(({ title }) => title),
    codes: answers.map(({ code }) => code).join(" "),
  };
}

async function hasQuorumInReach(url) {
  const [answer] = await once(http.get(`${url}/metrics`, { agent: false }), "response");
  return { 0: false, 1: true }[/^dynamo_quorum_in_reach\S* (\d)/m.exec(await text(answer))?.[1]];
}

Deno.test("an outage of its peers takes no running node out, and holds a starting one back", () =>
  withSite(async (site) => {
    await site.found(3, 3);
    const answers = (codes) => until(codes, async () => (await probe(site.url(0))).codes === codes);
    await answers("200 200 200");
    await Promise.all([site.stop("b"), site.stop("c")]);
    await answers("200 503 200");
    equal((await probe(site.url(0))).title, "Too few members are within reach");
    equal(await hasQuorumInReach(site.url(0)), false);

    await site.stop("a");
    await site.start("a");
    equal((await probe(site.url(0))).codes, "200 503 503");
    await Promise.all([site.start("b"), site.start("c")]);
    await answers("200 200 200");
  }));

Deno.test("a peer whose disk is being refilled makes no quorum", () =>
  withSite(async (site) => {
    await site.found(3, 3);
    await Promise.all([site.stop("b"), site.stop("c")]);
    await site.start("empty", ...site.at("n3", 2), "--join", site.url(0));
    await until(
      "n1 tells",
      async () => /n3 are being refilled/.test((await probe(site.url(0))).detail),
    );
    equal(await site.code(0, "/kv/k0"), 503);
    await site.start("b");
    await until("n1 has a quorum", async () => (await probe(site.url(0))).codes === "200 200 200");
  }));

Deno.test("a node that no peer can reach passes no gate of a rollout, and says why", () =>
  withSite(async (site) => {
    await site.found(3, 3);
    await site.stop("b");
    await site.start("b", ...site.at("n2", 1), "--url", site.url(3));
    await until("it is told", async () => /peers cannot reach/.test(await site.warnings(1)));
    const { codes, title, detail } = await probe(site.url(1));
    deepEqual([codes, title], ["200 503 503", "No peer reaches the node"]);
    match(detail, /peers cannot reach this node at .*'n[13]': connection refused/);
    equal(await hasQuorumInReach(site.url(1)), true);
    const { code, stdout } = await site.run(`status --url ${site.url(1)}`);
    equal(code, 1);
    match(stdout.replaceAll("\n  ", " "), /^Not healthy: .*n2 is not reached by its peers/m);

    await site.stop("b");
    await site.start("b", ...site.at("n2", 1), "--url", site.url(1));
    await until("it is reached", async () => (await probe(site.url(1))).codes === "200 200 200");
  }));

Deno.test("without gossip, an idle node is reached because it asks to be called back", () =>
  withSite(async (site) => {
    await site.found(3, 3);
    for (const disk of ["a", "b", "c"]) {
      await site.stop(disk);
      await site.start(disk, "--gossip-interval-ms", "0", "--anti-entropy-interval-ms", "0");
    }
    await until("it is reached", async () => (await probe(site.url(2))).codes === "200 200 200");
    const ask = (place) =>
      askNode(site.url(0), "call-back", {
        secret: "the-cluster's-secret",
        params: { id: "n2", url: site.url(place) },
      });
    deepEqual([(await ask(1)).failure, (await ask(3)).isUnknown], [null, true]);
  }));

Deno.test("a refused certificate makes the node unready that has brought it, and no other", (t) =>
  withSite(async (site) => {
    const files = { CERT, KEY, NEW_CERT, NEW_KEY, BOTH: CERT + NEW_CERT };
    for (const [name, text] of Object.entries(files)) {
      Deno.writeTextFileSync(`${site.directory}/${name}`, text);
    }
    site.url = (place) => `https://127.0.0.1:${site.ports[place]}`;
    const start = (place, ...names) =>
      site.start(
        `${place}`,
        ...site.listed(place),
        ...["--cert", "--key", "--ca"].flatMap((flag, i) => [
          flag,
          `${site.directory}/${names[i]}`,
        ]),
      );
    const codes = async (place) => (await probe(site.url(place))).codes;
    await site.init([0, 1, 2].map((place) => start(place, "CERT", "KEY", "CERT")), files.CERT);
    for (const place of [0, 1, 2]) {
      await until("ready", async () => await codes(place) === "200 200 200");
    }

    await t.step("a reload has brought it", async () => {
      for (const name of ["CERT", "KEY"]) {
        Deno.writeTextFileSync(`${site.directory}/OWN_${name}`, files[name]);
      }
      await site.stop("2");
      await start(2, "OWN_CERT", "OWN_KEY", "OWN_CERT");
      await until("ready", async () => await codes(2) === "200 200 200");
      Deno.writeTextFileSync(`${site.directory}/OWN_CERT`, NEW_CERT);
      Deno.writeTextFileSync(`${site.directory}/OWN_KEY`, NEW_KEY);
      site.reload("2");
      await until("n3 is unready", async () => await codes(2) === "503 503 503");
      deepEqual([await codes(0), await codes(1)], ["200 200 200", "200 200 200"]);
    });

    for (
      const [name, ...names] of [
        ["neither side trusts the other", "NEW_CERT", "NEW_KEY", "NEW_CERT"],
        ["its peers do not trust it", "NEW_CERT", "NEW_KEY", "BOTH"],
        ["it does not trust its peers", "CERT", "KEY", "NEW_CERT"],
      ]
    ) {
      await t.step(name, async () => {
        await site.stop("2");
        await start(2, ...names);
        await until("n3 is unready", async () => await codes(2) === "503 503 503");
        match((await probe(site.url(2))).title, /A certificate is refused/);
        deepEqual([await codes(0), await codes(1)], ["200 200 200", "200 200 200"]);
      });
    }
  }));
