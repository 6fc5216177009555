/**
 * An operator who does what a warning says ends it, and keeps the data. The stories of claimed nodes,
 * settings and files that were set aside are in `identity_long_test.ts`; those of `tests/lost_ranges_long_test.ts`
 * follow the advice on lost ranges.
 */
import { deepEqual, equal, match } from "node:assert/strict";
import { QUICK, until, withSite } from "../process/site_under_test.ts";

const codesAt = async (site, place) => (await site.status(place)).warningCodes;
const warns = (site, place, code) =>
  until(code, async () => (await codesAt(site, place)).includes(code));
const startListed = (site, disks, ...flags) =>
  Promise.all(disks.map((disk, i) => site.start(disk, ...site.listed(i, disks.length), ...flags)));
const stopAll = (site, disks) => Promise.all(disks.map((disk) => site.stop(disk)));

/** Waits until nothing is left to warn of, or to move. */
async function untilWell(site, members) {
  await until("all is well", async () => {
    const { code, stdout } = await site.run(`status --strict --json --url ${site.url(0)}`);
    const { nodes, transfersLeft } = JSON.parse(stdout);
    return code === 0 && nodes.length === members && transfersLeft === 0;
  });
}

/** A start without a list of peers, which stores one key. */
async function tryOut(site, disk, place) {
  await site.start(disk, ...site.at(`n${place + 1}`, place), ...QUICK);
  equal(await site.code(place, `/kv/${disk}`, "PUT"), 200);
  await site.stop(disk);
}

Deno.test("a trial start leaves one copy: that is said, and the advice gives three", () =>
  withSite(async (site) => {
    await tryOut(site, "a", 0);
    await startListed(site, ["a", "b", "c"]);
    await until("all have joined", async () => {
      const { code, stdout } = await site.run(`status --json --url ${site.url(0)}`);
      const { nodes, transfersLeft } = JSON.parse(stdout);
      return code === 0 && nodes.length === 3 && transfersLeft === 0;
    });
    const { code, stdout } = await site.run(`status --strict --url ${site.url(0)}`);
    equal(code, 1);
    match(stdout, new RegExp(`^Cluster .* N=1 .*, id ${(await site.status(0)).clusterId}\n`));
    match(stdout, /n2: N is 1.* admin export.* --peers on empty directories.* \[single-copy\]/);
    match(stdout, /\nHealthy: .* Each key has only one copy\. See the warnings above\.\n$/);
    const metrics = await (await fetch(`${site.url(0)}/metrics`)).text();
    deepEqual(metrics.match(/(?<=^dynamo_warnings\{code=")[^"]+(?=.* [1-9]\d*$)/gm), [
      "single-copy",
    ]);

    await site.admin(`export --out saved --url ${site.url(0)}`);
    const [log] = await stopAll(site, ["a", "b", "c"]);
    match(log, /N=1 from an earlier start, so --peers founds none/);
    await startListed(site, ["d", "e", "f"]);
    await untilWell(site, 3);
    await site.admin(`import --in saved --url ${site.url(0)}`);
    equal(await site.code(2, "/kv/a?r=3"), 200);
  }));

Deno.test("two clusters in one list of peers are not healthy, and the advice makes them one", () =>
  withSite(async (site) => {
    await Promise.all([tryOut(site, "a", 0), tryOut(site, "b", 1)]);
    await startListed(site, ["a", "b"]);
    for (const place of [0, 1]) {
      await warns(site, place, "other-cluster");
      const { code, stdout } = await site.run(`status --url ${site.url(place)}`);
      equal(code, 1);
      match(stdout, /Export the other one.* an empty one, with the cluster's --peers.* import/);
      match(stdout, /Not healthy: n\d is in contact with a second cluster/);
    }
    await site.admin(`export --out saved --url ${site.url(1)}`);
    await site.stop("b");
    await site.start("empty", ...site.listed(1, 2));
    await until("one cluster", async () => `${await codesAt(site, 0)}` === "single-copy");
    await site.admin(`transfers --watch --url ${site.url(0)}`);
    await site.admin(`import --in saved --url ${site.url(0)}`);
    deepEqual([await site.code(1, "/kv/a"), await site.code(0, "/kv/b")], [200, 200]);
  }));

Deno.test("the advice ends the warnings of a small, lagging, full or stalled cluster", (t) =>
  withSite(async (site) => {
    const slow = ["--n", "3", "--anti-entropy-interval-ms", "600000", "--timeout-ms", "1000"];
    const start = (disk, place, ...flags) =>
      site.start(
        disk,
        ...site.listed(place, 2),
        ...["--url", site.url(place), "--port", `${site.ports[place]}`, ...slow, ...flags],
      );
    const keys = Array.from({ length: 40 }, (_, i) => `/kv/many${i}`);

    await t.step("too few members", async () => {
      await Promise.all([start("a", 0), start("b", 1)]);
      deepEqual(await codesAt(site, 0), ["too-few-members"]);
      match(await site.warnings(0), /a new --id, its own --url and the cluster's --peers/);
      await start("c", 2);
      await untilWell(site, 3);
    });

    await t.step("a member that lags", async () => {
      await site.stop("c");
      for (const key of keys) equal(await site.code(0, key, "PUT"), 200);
      await start("c", 2);
      await until("it is back", async () => await site.code(2, "/ready?quorum") === 200);
      const { code, stdout } = await site.run(`status --strict --url ${site.url(0)}`);
      equal(code, 1);
      match(stdout, /n3: it lags far behind: it has 0 of about 40 keys.* admin repair/);
      await until(
        "it is repaired",
        async () => (await site.run(`repair --url ${site.url(0)}`)).code === 0,
      );
      await untilWell(site, 3);
    });

    await t.step("the limit of keys", async () => {
      await site.stop("c");
      await start("c", 2, "--keys-max", "40");
      await warns(site, 2, "keys-at-limit");
      match(await site.warnings(2), /restart this one with .* a higher --keys-max/);
      await site.stop("c");
      await start("c", 2, "--keys-max", "100");
      await untilWell(site, 3);
    });

    await t.step("a transfer that waits for a dead member", async () => {
      await site.stop("c");
      await start("d", 3);
      await warns(site, 3, "transfer-stalled");
      const { stdout } = await site.run(`status --url ${site.url(0)}`);
      match(stdout, /n4: .* It cannot reach n3: .* admin remove ID' \[transfer-stalled\]/);
      match(stdout, /Not healthy: n3 is down, n4 has transfers that cannot end\./);
      await site.admin(`remove n3 --yes --url ${site.url(0)}`);
      await untilWell(site, 3);
      for (const key of keys) equal(await site.code(3, `${key}?r=3`), 200);
    });
  }));
