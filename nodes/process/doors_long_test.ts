/**
 * Tests nodes that were started without the cluster's token, and nodes whose store is deleted while
 * they run.
 */
import { deepEqual, equal, match } from "node:assert/strict";
import { makeInitialConfig } from "../config/cluster_config_file.ts";
import { QUICK, until, withSite } from "./site_under_test.ts";

const TOKEN = "the-token-of-the-clients";

function tokenFlags(site): string[] {
  Deno.writeTextFileSync(`${site.directory}/token`, TOKEN);
  return ["--kv-token-file", `${site.directory}/token`];
}

const adminOf = (site) => (command: string) => site.run(`${command} --url ${site.url(0)}`);

Deno.test("token: a new disk without it serves no key, also after a restart, until it is told to", () =>
  withSite(async (site) => {
    const [token, admin] = [tokenFlags(site), adminOf(site)];
    // The third founder is started without the token.
    await site.init(
      ["a", "b", "c"].map((disk, i) => site.start(disk, ...site.listed(i), ...i < 2 ? token : [])),
    );
    const isClosed = async (place: number) => {
      deepEqual([await site.each(place, "GET"), await site.each(place, "PUT")], [[503], [503]]);
      deepEqual([await site.code(place, "/ready"), await site.code(place, "/events")], [503, 401]);
    };
    await isClosed(2);
    await site.start("d", ...site.at("n4", 3), "--join", site.url(2), "--no-admit", ...QUICK);
    await isClosed(3);
    const { code, stdout } = await admin("status");
    equal(code, 1);
    match(
      stdout.replaceAll("\n  ", " "),
      /n3: .*required a token.*\nNext: Restart n3 with --kv-token-file.* --no-kv-token/,
    );

    await Promise.all(["a", "b", "d"].map((disk) => site.stop(disk)));
    match(await site.stop("c"), /ERR.* 'n[12]' requires a token/);
    await site.start("c", ...site.listed(2));
    await isClosed(2);

    await site.stop("c");
    await site.start("c", ...site.listed(2), "--no-kv-token");
    await Promise.all(["a", "b"].map((disk, i) => site.start(disk, ...site.listed(i), ...token)));
    await site.stop("c");
    await site.start("c", ...site.listed(2));
    deepEqual(await site.each(2, "PUT"), [200]);
    await until("it is healthy", async () => (await admin("status")).code === 0);
    match(
      (await admin("status")).stdout,
      /Open without a token: n3. A token is required only at n1, n2./,
    );
    const { nodes } = JSON.parse((await admin("status --json")).stdout);
    deepEqual(nodes.map(({ kvAccess }) => kvAccess), ["token", "token", "open"]);
  }));

Deno.test("token: a founder from a file serves no key until another has answered", () =>
  withSite(async (site) => {
    const { members, ...rest } = makeInitialConfig({}, [0, 1, 2].map(site.url));
    const file = { ...rest, members: members.map(({ dataId: _, ...member }) => member) };
    Deno.writeTextFileSync(`${site.directory}/file`, JSON.stringify(file));
    const flags = (id: string) => ["--id", id, "--initial-config", `${site.directory}/file`];
    await site.start("a", ...flags("n1"));
    await site.stop("a");
    await site.start("a", ...flags("n1"));
    deepEqual(await site.each(0, "PUT", "?w=1"), [503]);
    await site.start("b", ...flags("n2"));
    deepEqual([await site.each(0, "PUT"), await site.each(1, "PUT")], [[200], [200]]);
  }));

Deno.test("token: nodes that have joined an open cluster stay open while the others get a token", () =>
  withSite(async (site) => {
    await site.found(3, 3);
    await site.stop("a");
    await site.start("a", ...tokenFlags(site));
    await site.stop("c");
    await site.start("c");
    await until("n2 knows of it", async () => /requiresToken/.test(await site.warnings(1)));
    deepEqual([await site.each(0, "GET"), await site.each(1, "GET")], [[401], [200]]);
    deepEqual(await site.each(2, "GET"), [200]);
  }));

Deno.test("a deleted store: the node refuses writes, is not healthy, and an export saves the keys", () =>
  withSite(async (site) => {
    const [disks, admin] = [["a", "b", "c"], adminOf(site)];
    const startAll = () => site.init(disks.map((disk, i) => site.start(disk, ...site.listed(i))));
    const isTold = (place: number) =>
      until(
        "it notices",
        async () => (await site.status(place)).warningCodes.includes("store-gone"),
      );
    const remove = (disk: string) => {
      for (const { name } of Deno.readDirSync(site.directory)) {
        if (name.startsWith(`${disk}.db`)) Deno.removeSync(`${site.directory}/${name}`);
      }
    };
    await startAll();
    await until("all have the keys", async () => `${await site.each(0, "PUT", "?w=3")}` === "200");
    remove("c");
    await isTold(2);
    const [status, stop] = await Promise.all([admin("status"), admin("safe-to-stop n3")]);
    deepEqual([status.code, stop.code], [1, 1]);
    match(
      status.stdout,
      /^Not healthy: n3 has lost its store's file.*^Next: .*admin export /ms,
    );
    match(stop.stdout, /n3 has lost its store's file/);

    ["a", "b"].forEach(remove);
    await Promise.all([0, 1].map(isTold));
    deepEqual([await site.each(0, "PUT"), await site.each(0, "DELETE")], [[503], [503]]);
    equal((await admin("export --out saved")).code, 0);
    for (const disk of disks) match(await site.stop(disk), /ERR.* was deleted or replaced/);
    await startAll();
    await until("it is healthy", async () => (await admin("status")).code === 0);
    equal((await admin("import --in saved")).code, 0);
    deepEqual((await site.each(0, "GET")).filter((code) => code > 300), []);
  }));
