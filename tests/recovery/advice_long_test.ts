/**
 * Tests that following the advice of `admin status` clears each finding and keeps the data. Other
 * findings are in `advice_test.ts`, `backlog_long_test.ts`, `possible_loss_test.ts` and
 * `wrong_clock_test.ts` of `lib/simulation`, `snapshots_test.ts`, `merged_disks_long_test.ts` and
 * `init_long_test.ts`.
 */
import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import { cpSync, rmSync } from "node:fs";
import { dirname } from "node:path";
import { STEPS } from "../../lib/health/steps.ts";
import { DAY_MS, makeCertificate } from "../../nodes/rpc/testing/make_certificate.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { until } from "../support/until.ts";
import { AdvisedCluster, ALL, NO_REPAIR, SECRET } from "./advised_cluster.ts";

const IN_SIMULATOR = [
  ...["down", "ranges-lost", "ranges-in-doubt", "recovering", "copying", "cut-off"],
  ...["copies-refused", "too-few-members", "not-ready", "restoring"],
  ...["repair-overdue", "scrub-overdue", "reaping-overdue"],
  ...["loss-possible", "clock-differs"],
];
const PLAIN = "http://127.0.0.1";
const followed = new Set([
  ...IN_SIMULATOR,
  "restore-apart",
  "restore-name-used",
  "dot-reused",
  "waiting",
]);

/**
 * Declares a test in which one cluster goes through the stories in turn. A story has a name, a
 * cause, and for each finding: its code and nodes, the expected advice, and the steps to follow it.
 */
function stories(name, origin, found, ...all) {
  for (const [, , ...findings] of all) for (const [id] of findings) followed.add(id.split(" ")[0]);
  Deno.test(`advice: ${name}`, (t) =>
    withDirectory(async (directory) => {
      await using it = new AdvisedCluster(directory, origin);
      await found(it);
      await it.untilReady();
      for (const [name, cause, ...findings] of all) {
        const hasPassed = await t.step(name, async () => {
          await it.write();
          await cause(it);
          for (const [id, says, act] of findings) {
            const isIt = ({ code, nodes }) => `${code} ${nodes}`.trim() === id;
            const { next, text } = (await it.untilStatus(id, (all) => all.some(isIt))).find(isIt);
            match(next, says);
            await act(it, next, text);
          }
          await it.untilHealthy();
          await it.compare();
        });
        if (!hasPassed) return;
      }
    }));
}

const keysAt = async (it, id) => (await (await it.call(id, "/status")).json()).keys;
const removeDisk = (it, id) => rmSync(dirname(it.kv(id)), { recursive: true });

const rescue = (ids) => [
  `store-gone ${ids}`,
  /stop no node.* until `.*export .* start .* on an empty directory\. Once all .* ready.*import/,
  async (it, next) => {
    await it.run(next, "export");
    for (const id of ids) await it.start(id, it.empty());
    await it.untilReady();
    await it.run(next, "import");
  },
];

/** A finding that is cleared by merging the other cluster at n1's address into this one. */
const merge = (code, flags) => [
  `${code} n1`,
  /address of n1.* save its keys .* Stop all its nodes.* own disk or on an empty one.* ready, run/,
  async (it, next) => {
    await it.run(next, "export");
    await it.start("n1", { peers: it.peers(), ...flags(it) });
    await it.untilReady();
    await it.run(next, "import");
  },
];

/** Makes n1 found its own cluster on a port that no member calls, take writes, and move back. */
async function strayFromCluster(it) {
  it.ownDisk = it.kv("n1");
  await it.start("n1", { ...it.empty(), peers: null, port: it.port("n5") });
  await it.write("n5");
  await it.start("n1", { port: it.port("n1") });
}

stories(
  "flags and files",
  PLAIN,
  (it) => it.create(() => ({ "siblings-warn": 3, ...NO_REPAIR })),
  ["a member has missed writes", async (it) => {
    await it.stop("n3");
    await it.write("n1", 30);
    await it.start("n3");
  }, ["lagging n3", /^Run `.*repair/, (it, next) => it.run(next, "repair")]],
  [
    "five warnings at once",
    async (it) => {
      for (const value of "abc") await it.set("n1", "crowded", value);
      await it.reload("n1", { secret: "" });
      await it.start("n2", { env: "DYNAMO_KEY_MAX=5", r: 1 });
      await it.start("n3", { "keys-max": it.written.size + 1 });
    },
    ["reload-failed n1", /Correct the files.* SIGHUP/, (it) => it.reload("n1", { secret: SECRET })],
    ["many-siblings n1", /read .* merge .* put .* the read's context/, async (it) => {
      const { headers } = await it.call("n1", "/kv/crowded");
      await it.set("n1", "crowded", "abc", { "x-dynamo-context": headers.get("x-dynamo-context") });
    }],
    ["unknown-variable n2", /^Restart n2 .* without it/, (it) => it.start("n2", { env: null })],
    ["settings-differ n1,n2,n3", /^Restart .* equal flags/, (it) => it.start("n2", { r: 2 })],
    [
      "keys-near-limit n3",
      /^Restart n3 with a higher --keys-max/,
      (it) => it.start("n3", { "keys-max": 1_000 }),
    ],
  ],
  ["a member is full", (it) => it.start("n3", { "keys-max": 5 }), [
    "keys-at-limit n3",
    /^Restart n3 with a higher --keys-max/,
    (it) => it.start("n3", { "keys-max": 1_000 }),
  ]],
  ["a change of the secret has missed a member", async (it) => {
    for (const id of ALL) await it.reload(id, { secret: `${SECRET}\nthe-secret-of-before` });
    for (const id of ALL) await it.reload(id, { secret: `the-secret-of-before\n${SECRET}` });
    await it.reload("n3", { secret: "the-secret-of-before" });
  }, [
    "secret-refused n3",
    /^Give n3 the secret of the other members, and send SIGHUP/,
    async (it) => {
      await it.reload("n3", { secret: Deno.readTextFileSync(`${it.directory}/n1.secret`) });
    },
  ]],
  [
    "a member has another secret",
    (it) => it.start("n3", { "secret-file": it.file("other", "quite-another-secret") }),
    [
      "refused n3",
      /^Restart n3 with the secret/,
      (it) => it.start("n3", { "secret-file": `${it.directory}/n1.secret` }),
    ],
  ],
  ["a new disk has no token", (it) => it.start("n3", { ...it.empty(), "kv-token-file": null }), [
    "withheld n3",
    /^Restart n3 with --kv-token-file/,
    (it) => it.start("n3", { "kv-token-file": `${it.directory}/token` }),
  ]],
  ["a member has a wrong URL", (it) => it.start("n1", { url: it.url("n5") }), [
    "unreachable n1",
    /^Correct the URL of n1 .*--url/,
    (it) => it.start("n1", { url: it.url("n1") }),
  ]],
  ["no member answers", (it) => it.stop(...ALL), [
    "down",
    /If all are down, start them on their own disks/,
    (it) => it.startAll(),
  ]],
);

stories(
  "disks",
  PLAIN,
  (it) => it.create(() => ({ ...NO_REPAIR, "allow-faults": true, "timeout-ms": 1_000 })),
  ["a disk fails", async (it) => {
    const body = new TextEncoder().encode(JSON.stringify({ disk: { failing: 1 } }));
    await it.call("n3", "/faults", { method: "PUT", body });
    await it.write();
  }, [
    "storage-failing n3",
    /repair it.* It goes on by itself/,
    (it) => it.call("n3", "/faults", { method: "DELETE" }),
  ]],
  ["a record is damaged", (it) => it.damage("k1", ["n3"]), [
    "record-unreadable n3",
    /^Run `.*repair/,
    async (it, next) => match(await it.run(next, "repair"), /have replaced 1 damaged record/),
  ]],
  ["every copy of a record is damaged", async (it) => {
    await it.backUp();
    await it.damage("k2", ALL);
  }, [
    "record-unreadable n1,n2,n3",
    /^Run `.*repair.*\nIf the warning stays.*import/,
    async (it, next) => {
      await it.run(next, "repair");
      match(await it.run(next, "repair"), /for damaged records.*unreadable.*Next: If the warning/s);
      await it.admin(`import --in ${it.lastExport} --dry-run`);
      match((await it.backUp()).stderr, /has a damaged record/, "a dry run gives nothing up");
      await it.run(next, "import");
    },
  ]],
  ["such a record is read", async (it) => {
    await it.damage("k4", ALL);
    await (await it.call("n1", "/kv/k4?r=3")).text();
  }, ["record-lost n1,n2,n3", /or run `.*import/, async (it, next, text) => {
    match(text, /1 damaged record was given up/);
    match((await it.backUp()).stderr, /^error: .* damaged records were given up.* --partial/);
    match((await it.admin("key k4")).stdout, /the record of 'k4' was damaged/);
    await it.run(next.replace("KEY", "k4"), "import");
  }]],
  ["such a record is in no export", async (it) => {
    await it.set("n1", "latest?w=3", "value");
    it.written.delete("latest?w=3");
    it.written.set("latest", null);
    await it.damage("latest", ALL);
  }, [
    "record-unreadable n1,n2,n3",
    /\nIf it still stays.* one at a time, on an empty directory\. Wait for "Healthy"/,
    async (it) => {
      for (const id of ALL) {
        await it.start(id, it.empty());
        await it.untilStatus("it is healthy", (all) => !all.some(({ grave }) => grave));
      }
    },
  ]],
  ["a store is damaged", async (it) => {
    await it.stop("n3");
    Deno.writeFileSync(it.kv("n3"), Deno.readFileSync(it.kv("n3")).fill(255, 4_096, 12_288));
    await it.start("n3");
  }, [
    "store-set-aside n3",
    /^Once the cluster is healthy, delete that file/,
    async (it, next) => {
      await it.untilStatus("it is healthy", (all) => !all.some(({ grave }) => grave));
      await it.withPaths(next, (path) => `rm ${path}`);
    },
  ]],
  ["a store is renamed", (it) => Deno.renameSync(it.kv("n3"), `${it.kv("n3")}.old`), [
    "store-gone n3",
    /rename it back/,
    (it, next) => it.withPaths(next, (path) => `mv ${path}.old ${path}`),
  ]],
  ["a store is deleted", (it) => removeDisk(it, "n3"), rescue(["n3"])],
  ["all stores are deleted", (it) => ALL.forEach((id) => removeDisk(it, id)), rescue(ALL), [
    "ranges-in-doubt n1,n2,n3",
    /Import your last export.*\nLast, `.*accept-loss/,
    (it, next) => it.run(next, "accept-loss", "--yes"),
  ]],
  [
    "a join waits for a member that is down",
    async (it) => {
      await it.stop("n3");
      await it.start("n4", { ...NO_REPAIR, "timeout-ms": 1_000, url: it.url("n4") });
    },
    ["transfer-stalled n4", /^First fix n3/, () => {}],
    ["down n3", /^Start n3 again/, (it) => it.start("n3")],
  ],
);

stories("releases", PLAIN, (it) => it.create(), [
  "a member reports a release that is too old",
  async (it) => {
    const status = { ...await (await it.call("n3", "/status")).json(), version: "0.6.0" };
    await it.stop("n3");
    it.proxy = Deno.serve(
      { hostname: "127.0.0.1", port: it.port("n3"), onListen() {} },
      ({ url }) =>
        url.endsWith("/status") ? Response.json(status) : Response.json({}, { status: 503 }),
    );
    it.proxy.unref();
  },
  ["too-old n3", /stop all nodes, then start them all/, async (it) => {
    await it.stop(...ALL);
    await it.proxy.shutdown();
    await it.startAll();
  }],
]);

stories(
  "second clusters",
  PLAIN,
  (it) => it.start("n1", { peers: null }),
  [
    "a warning of another release",
    async (it) => {
      await it.start("n1", { "keys-max": it.written.size });
      it.asked = it.url("n5");
      it.proxy = Deno.serve(
        { hostname: "127.0.0.1", port: it.port("n5"), onListen() {} },
        async ({ url }) => {
          const answer = await it.call("n1", new URL(url).pathname);
          const text = (await answer.text()).replaceAll(it.url("n1"), it.url("n5"));
          return new Response(text.replaceAll(/"keys-[a-z-]+"/g, '"later"'), answer);
        },
      );
      it.proxy.unref();
    },
    ["unknown n1", /^Do what the warning says/, async (it) => {
      await it.proxy.shutdown();
      it.asked = it.url("n1");
      await it.start("n1", { "keys-max": null });
    }],
  ],
  [
    "two trial starts have each founded a cluster with N=1",
    async (it) => {
      await it.start("n2", { peers: null });
      await it.write("n2");
      await it.startAll(() => ({ peers: it.peers(), n: 1 }), ["n1", "n2"]);
    },
    merge("other-cluster", (it) => it.empty()),
    [
      "single-copy n1,n2",
      /export .* import the saved file into a new cluster/,
      async (it, next) => {
        const metrics = await (await it.call("n2", "/metrics")).text();
        match(metrics, /^dynamo_warnings\{code="single-copy".* 1$/m);
        await it.run(next, "export");
        await it.stop(...ALL);
        await it.create(() => ({ ...it.empty(), n: null }));
        equal((await it.admin(`import --in ${it.lastExport}`)).code, 0);
      },
    ],
  ],
  ["a lone node is claimed", strayFromCluster, merge("claimed", (it) => it.empty())],
  ["its members miss it", async (it) => {
    await strayFromCluster(it);
    it.asked = it.url("n2");
  }, merge("displaced", (it) => ({ kv: it.ownDisk }))],
);

const ca = makeCertificate({ name: "ca" });
const issue = (options = {}) => {
  const { cert, key } = makeCertificate({ issuer: ca, host: "localhost", ...options });
  return { cert, key };
};
const tlsFlags = (it, id, options = {}) =>
  Object.fromEntries(
    Object.entries({ ...issue(options), ca: ca.cert })
      .map(([flag, text]) => [flag, it.file(`${id}.${flag}`, text)]),
  );
const renew = (it) => it.reload("n3", issue());

stories(
  "certificates",
  "https://localhost",
  (it) => {
    it.file("ca", ca.cert);
    return it.create((id) => tlsFlags(it, id));
  },
  ["one ends soon", (it) => it.reload("n3", issue({ endsInMs: DAY_MS })), [
    "certificate-expiring n3",
    /^Replace the certificate \(`.*n3\.cert` on n3\), and send SIGHUP/,
    renew,
  ]],
  ["one has ended", (it) => it.start("n3", tlsFlags(it, "n3", { endsInMs: -DAY_MS })), [
    "certificate-expired n3",
    /Replace the certificate.*, and send SIGHUP/,
    renew,
  ]],
  ["one has not begun", (it) => it.start("n3", tlsFlags(it, "n3", { startsInMs: DAY_MS })), [
    "certificate-not-yet-valid n3",
    /send SIGHUP with a certificate that has begun/,
    renew,
  ]],
  ["one is for another host", (it) => it.start("n3", tlsFlags(it, "n3", { host: "other" })), [
    "unreachable n3",
    /^Correct .* its certificate/,
    renew,
  ]],
);

/** Takes cold backups, reaps some deletes, and stops the nodes. Returns flags for the backups. */
async function outdatedBackups(it, ids) {
  const backups = Object.fromEntries(ids.map((id) => [id, it.empty()]));
  await it.write("n1", 20);
  await it.stop(...ids);
  for (const id of ids) cpSync(dirname(it.kv(id)), dirname(backups[id].kv), { recursive: true });
  await it.startAll(() => ({}), ids);
  await it.untilReady();
  it.backedUp = [...it.written].slice(-10);
  for (const [key] of it.backedUp) await it.set("n1", key, null);
  const copies = 2 * [...it.written.values()].filter(Boolean).length;
  await until("the deletes are reaped", async () => {
    const [a, b, c] = await Promise.all(ALL.map((id) => keysAt(it, id)));
    return a + b + c === copies;
  });
  await it.stop(...ids);
  return backups;
}

const moveAway = (
  ids,
) => [`outdated-store ${ids}`, /Move the file .*elsewhere/, async (it, next) => {
  const open = await it.call(ids.slice(0, 2), "/status", { headers: { authorization: "" } });
  const { storeFile, warningFiles } = await open.json();
  deepEqual([storeFile, warningFiles], [null, []], "paths are not for everybody");
  await it.run(next.replaceAll("--key KEY", "--prefix k"), "export", "--dry-run");
  await it.withPaths(next, (path) => `mv ${path} "$(mktemp kept.XXXXXX)"`);
}];

stories(
  "cold backups",
  PLAIN,
  (it) =>
    it.create(() => ({
      "n": 2,
      // With this seed, some ranges are owned only by n2 and n3.
      "seed": 1,
      "timeout-ms": 1_000,
      "tombstone-grace-ms": 1_000,
      "reap-interval-ms": 200,
      "storage-slow-ms": 5_000,
    })),
  ["one is older than a reaping", async (it) => {
    await it.start("n2", (await outdatedBackups(it, ["n2"])).n2);
  }, moveAway("n2")],
  ["two are, and no other node has all their keys", async (it) => {
    const backups = Object.entries(await outdatedBackups(it, ["n2", "n3"]));
    // The first node to decide may exit before answering the other, which then waits for it.
    await Promise.all(backups.map(async ([id, flags]) => {
      const log = await it.refusal(id, flags);
      const isIt = ({ code, nodes }) => code === "down" && nodes.includes(id);
      const { next } = (await it.untilStatus(`${id} is down`, (all) => all.some(isIt))).find(isIt);
      match(next, /do what its log says before you touch its disk/);
      match(log, /--restored NAME.* set it aside with `mv .*`, and start the node again/);
      await it.run(log, "mv ");
      await it.start(id);
    }));
    await it.untilStatus("the copying ends", ([{ next }]) => /accept-loss/.test(next));
  }, [
    "ranges-lost n2,n3",
    /--restored.*\nMerge each missing disk.* bring back keys that were deleted/s,
    async (it, next) => {
      doesNotMatch(next, /earlier disk/);
      const absent = [];
      for (const [key] of it.backedUp) {
        if ((await it.call("n1", `/kv/${key}`)).status === 404) absent.push(key);
      }
      for (const id of ["n2", "n3"]) await it.run(next, `--store '${it.kv(id)}.outdated`);
      await it.run(next, "accept-loss", "--yes");
      // The advice warns that deleted keys may come back, but only in the lost ranges.
      for (const [key, value] of it.backedUp.filter(([key]) => !absent.includes(key))) {
        if ((await it.call("n1", `/kv/${key}`)).ok) it.written.set(key, value);
      }
    },
  ], moveAway("n2,n3")],
);

Deno.test("advice: each finding is followed by a test", () => {
  deepEqual([...followed].toSorted(), Object.keys(STEPS).toSorted());
});
