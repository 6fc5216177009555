/**
 * Tests that node processes that are started by hand keep their identity and their cluster,
 * whatever happens around them.
 */
import { deepEqual, doesNotMatch, equal, match, notEqual, ok } from "node:assert/strict";
import { refusal } from "./node_under_test.ts";
import { QUICK, until, withSite } from "./site_under_test.ts";

function damage(path: string): void {
  Deno.writeFileSync(path, Deno.readFileSync(path).fill(255, 4_096, 12_288));
}

Deno.test("three members outlast what their operator does", (t) =>
  withSite(async (site) => {
    await site.found(3, 3);
    const { clusterId } = await site.status(1);

    await t.step("a restart without flags, at another port, with another setting", async () => {
      await site.stop("b");
      await site.start("b", "--port", `${site.ports[3]}`, "--r", "1");
      await until("n1 reaches it", async () => `${await site.each(0, "GET", "?r=3")}` === "200");
      equal((await site.status(2)).members[1].url, site.url(3));
      match(await site.warnings(0), /'n2' has other settings: r is 1 there and 2 here/);
      await site.stop("b");
      await site.start("b", ...site.at("n2", 1), "--r", "2");
      await until("the warning ends", async () => await site.warnings(0) === "");
    });

    await t.step("a copy of a running member's disk does not take its place", async () => {
      await site.stop("c");
      Deno.copyFileSync(site.kv("c"), site.kv("copy"));
      await site.start("c");
      const twin = await refusal(site.directory, site.args("copy", ["--port", `${site.ports[3]}`]));
      match(twin.stderr, /a node with this id is a member already and answers at/);
    });

    await t.step("a wrong secret makes only its own node unready", async () => {
      await site.stop("c");
      await site.start("c", "--secret-file", `${site.directory}/other`);
      await until("n1 tells", async () => /'n3' .* another secret/.test(await site.warnings(0)));
      deepEqual([await site.code(2, "/ready"), await site.code(2, "/health")], [503, 200]);
      equal(await site.code(0, "/ready?quorum"), 200);
      await site.stop("c");
      await site.stop("b");
      await until("n1 is alone", async () => await site.code(0, "/ready?quorum") === 503);
      equal(await site.code(0, "/ready"), 200);
      const log = await site.stop("a");
      equal(log.match(/'n3' cannot be reached at \S+ it has another secret/g)?.length, 1, log);
    });

    await t.step("the founder heals on an empty disk, although it has refused puts", async () => {
      await site.start("empty", ...site.at("n1", 0), "--n", "3", ...QUICK);
      notEqual((await site.status(0)).clusterId, clusterId);
      match(await site.warnings(0), /N is 3, but the cluster has only 1 member/);
      equal(await site.code(0, "/ready?quorum"), 503);
      equal(await site.code(0, "/kv/early", "PUT"), 503);
      await Promise.all([site.start("b", "--join", site.url(0)), site.start("c")]);
      await site.whole(0);
      equal((await site.status(0)).clusterId, clusterId);
      match(await site.stop("empty"), /'n1' starts again: the cluster of \S+ lists it as a member/);
    });

    await t.step("a damaged file is replaced, as its peers can refill it", async () => {
      damage(site.kv("empty"));
      await site.start("empty", "--port", `${site.ports[0]}`);
      await site.whole(0);
      match(await site.warnings(0), /was set aside as \S+damaged/);
      Deno.removeSync(/set aside as (\S+):/.exec(await site.warnings(0))?.[1] as string);
      doesNotMatch(await site.warnings(0), /set aside/);
    });

    await t.step("a joined member without its store waits for its silent peers", async () => {
      await Promise.all(["empty", "b", "c"].map((disk) => site.stop(disk)));
      Deno.removeSync(site.kv("c"));
      const asked = site.untilAsked(0);
      const starting = site.start("c", ...site.at("n3", 2));
      await asked;
      await site.start("b");
      await starting;
      equal((await site.status(2)).clusterId, clusterId);
      match(await site.stop("c"), /waiting for a peer of 'n3'.* delete \S+c\.db\.peers/);
    });
  }));

Deno.test("with N=1, a stranger is not taken for a member, and a damaged file is kept", () =>
  withSite(async (site) => {
    await site.found(2, 1);
    match(await site.warnings(0), /N is 1: each key is on only one of the 2 members/);
    match(await site.stop("b"), /N is 1/);
    await site.stop("a");
    await site.start("stranger", ...site.at("n1", 0), ...QUICK);
    equal(await site.code(0, "/kv/theirs", "PUT"), 200);
    await site.start("b");
    deepEqual(await site.each(1, "PUT", "-new?sloppy=false"), [200, 503]);
    match(await site.warnings(1), /'n1' cannot be reached .* belong to different clusters/);
    ok((await site.warnings(0)).includes(`of another cluster, at ${site.url(1)},`));
    equal((await site.status(0)).keys, 1);
    await site.stop("stranger");

    damage(site.kv("a"));
    const damaged = Deno.readFileSync(site.kv("a"));
    const { code, stderr } = await refusal(site.directory, site.args("a", []));
    equal(code, 2);
    match(
      stderr,
      /^\S+a\.db is damaged .* no other node has a copy of its keys\. .* --partial .*\n$/,
    );
    deepEqual(Deno.readFileSync(site.kv("a")), damaged);
  }));

Deno.test("a lone node with writes refuses clients when members claim it, and an export saves its keys", () =>
  withSite(async (site) => {
    await site.found(3, 3);
    await site.stop("a");
    // The lone node takes its write at another port, so that it has the write before the members
    // call it.
    await site.start("lone", ...site.at("n1", 3));
    equal(await site.code(3, "/kv/early", "PUT"), 200);
    await site.stop("lone");
    await site.start("lone", ...site.at("n1", 0));
    await until("it is claimed", async () => await site.code(0, "/ready") === 503);
    for (const method of ["GET", "PUT", "DELETE"]) deepEqual(await site.each(0, method), [503]);
    equal(await site.code(0, "/health"), 200);

    const { title, detail } = await (await fetch(`${site.url(0)}/kv/early`)).json();
    equal(title, "The node is not ready");
    const claim = /the cluster of (\S+) lists 'n1' as a member, but .* so it refuses clients/;
    match(detail, claim);
    const [, member = ""] = claim.exec(detail) ?? [];
    match(await site.warnings(0), claim);
    const exporting = `export --url ${site.url(0)} --out saved`;
    match(await site.admin(exporting), /warning: .* this node is a cluster of its own/);
    match(await site.stop("lone"), claim);
    await site.start("empty", ...site.at("n1", 0), "--join", member);
    await site.whole(0);
    await site.admin(`import --url ${member} --in saved`);
    equal(await site.code(0, "/kv/early"), 200);
    deepEqual(await site.each(0, "GET"), [200]);
  }));

Deno.test("a claim on a lone node outlasts a restart, but not a move to another port", () =>
  withSite(async (site) => {
    await site.found(2, 2);
    await site.stop("a");
    await site.start("lone", ...site.at("n1", 3));
    equal(await site.code(3, "/kv/early", "PUT"), 200);
    await site.stop("lone");
    await site.start("lone", ...site.at("n1", 0));
    await until("it is claimed", async () => await site.code(0, "/ready") === 503);
    await site.stop("b");
    for (const [place, code] of [[0, 503], [0, 503], [3, 200], [0, 200]] as const) {
      await site.stop("lone");
      await site.start("lone", ...site.at("n1", place));
      equal(await site.code(place, "/kv/early"), code);
    }
  }));

Deno.test("a disk that was complete for an unused founding is not so for the cluster that claims it", () =>
  withSite(async (site) => {
    await site.found(2, 1);
    await Promise.all(["a", "b"].map((disk) => site.stop(disk)));
    await site.start("empty", ...site.at("n1", 0), ...QUICK);
    await site.start("b");
    await until("n1 has recovered what it can", async () => {
      const { members, recovery } = await site.status(0);
      return members.length === 2 && recovery.status === "settled";
    });
    deepEqual(await site.each(0, "GET"), [200, 503]);
  }));

Deno.test("--join waits for its node, and says so", () =>
  withSite(async (site) => {
    const asked = site.untilAsked(0);
    const joining = site.start("b", ...site.at("n2", 1), "--join", site.url(0));
    await asked;
    await site.start("a", ...site.at("n1", 0), ...QUICK);
    await joining;
    equal((await site.status(1)).memberStatus, "member");
    match(await site.stop("b"), /waiting for --join \S+ to answer/);
  }));
