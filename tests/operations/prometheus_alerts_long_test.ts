/**
 * Tests the alert rules with a real Prometheus that scrapes real nodes. Each critical rule has an
 * outage that fires it, and routine operations must fire none.
 */
import { deepEqual, equal, ok } from "node:assert/strict";
import { makeCertificate } from "../../nodes/rpc/testing/make_certificate.ts";
import { until } from "../support/until.ts";
import {
  type ClusterShape,
  type ScrapedCluster,
  SECRET,
  withScrapedCluster,
} from "./prometheus_cluster.ts";
import { hasProgram, RULES } from "./prometheus_rules.ts";

interface Outage {
  readonly what: string;
  /**
   * The name of the critical alert that must fire. `labels` are further labels that it must have.
   */
  readonly alert: string;
  readonly labels?: string;
  readonly cause?: (cluster: ScrapedCluster) => unknown;
  /** The requests that clients keep sending until the alert fires. */
  readonly traffic?: (cluster: ScrapedCluster) => Promise<unknown>;
  readonly repair?: (cluster: ScrapedCluster) => unknown;
}

const ignore = !hasProgram("prometheus");
const CRITICAL = 'ALERTS{severity="critical"}';
const KEYS = Array.from({ length: 20 }, (_, i) => `/kv/k${i}`);
const setDisk = async (cluster: ScrapedCluster, disk: object) =>
  equal(await cluster.ask("n1", "PUT", "/faults", JSON.stringify({ disk }), SECRET), 200);

async function restart(cluster: ScrapedCluster, ids: readonly string[]): Promise<void> {
  await cluster.end(ids);
  for (const id of ids) cluster.start(id);
}

/** The clusters to test. Each goes through its outages one after another. */
const STORIES: readonly (ClusterShape & { name: string; outages: readonly Outage[] })[] = [
  {
    name: "one node",
    nodes: 1,
    flags: ["--n", "1", "--requests-max", "2", "--keys-max", "30"],
    scrapeInterval: "1s",
    outages: [{
      what: "it is overloaded",
      alert: "DynamoRequestsFailing",
      labels: 'method="delete"',
      cause: (cluster) => setDisk(cluster, { slowMs: 50 }),
      traffic: (cluster) => Promise.all(KEYS.map((key) => cluster.ask("n1", "DELETE", key))),
      repair: (cluster) => setDisk(cluster, {}),
    }, {
      what: "its reads time out",
      alert: "DynamoRequestsFailing",
      labels: 'method="get"',
      cause: (cluster) => setDisk(cluster, { slowMs: 200 }),
      traffic: (cluster) => cluster.ask("n1", "GET", "/kv/k?timeoutMs=50"),
      repair: (cluster) => setDisk(cluster, {}),
    }, {
      what: "its disk is full",
      alert: "DynamoStorageFailing",
      cause: (cluster) => setDisk(cluster, { full: true }),
      repair: (cluster) => setDisk(cluster, {}),
    }, {
      what: "it reaches its limit of keys",
      alert: "DynamoKeysAtLimit",
      cause: async (cluster) => {
        for (let i = 0; i < 30; i++) {
          equal(await cluster.ask("n1", "PUT", `/kv/k${i}`, "v"), 200);
        }
      },
      repair: async (cluster) => {
        for (const key of KEYS) equal(await cluster.ask("n1", "DELETE", key), 200);
        await until(
          "the alert names the tombstones",
          async () =>
            /it has 20\. Their tombstones begin to go in (23h 59m|1d 0h)/
              .test(String(await cluster.descriptions("DynamoKeysAtLimit"))),
        );
      },
    }, {
      what: "it refuses puts, which are few among the reads",
      alert: "DynamoRequestsFailing",
      labels: 'method="put"',
      traffic: async (cluster) => {
        equal(await cluster.ask("n1", "PUT", "/kv/new", "v"), 507);
        for (const key of [...KEYS, ...KEYS]) await cluster.ask("n1", "GET", key);
      },
    }, {
      what: "its certificate expires",
      alert: "DynamoCertificateExpired",
      labels: 'alertstate="firing",file="cert"',
      cause: async (cluster) => {
        const { cert, key } = makeCertificate({ issuer: cluster.ca, endsInMs: 4_000 });
        cluster.write({ cert, key });
        cluster.reload("n1");
        await cluster.untilSeries('ALERTS{alertname="DynamoCertificateExpiring",file="cert"}');
      },
    }, {
      what: "it is down",
      alert: "DynamoClusterDown",
      cause: (cluster) => cluster.end(["n1"]),
    }, {
      what: "service discovery loses it",
      alert: "DynamoTargetsMissing",
      cause: (cluster) => {
        cluster.configure([]);
        cluster.reload("prometheus");
      },
    }],
  },
  {
    name: "two nodes with one copy of each key",
    nodes: 2,
    flags: ["--n", "1"],
    scrapeInterval: "1s",
    outages: [{
      what: "one is down",
      alert: "DynamoRangesUnreachable",
      cause: async (cluster) => {
        await cluster.untilSeries('ALERTS{alertname="DynamoWarning",code="single-copy"}', 2);
        await cluster.end(["n2"]);
      },
    }, {
      what: "it returns with an empty disk",
      alert: "DynamoRangesLost",
      cause: (cluster) => {
        cluster.emptyDisk("n2");
        cluster.start("n2");
      },
    }, {
      what: "both lose their disks, and one waits for the other",
      alert: "DynamoClusterDown",
      cause: async (cluster) => {
        await cluster.end(cluster.ids);
        for (const id of cluster.ids) cluster.emptyDisk(id);
        cluster.start("n1");
        await until("n1 is alive", async () => await cluster.ask("n1", "GET", "/health") === 200);
      },
    }],
  },
  {
    name: "three nodes",
    nodes: 3,
    flags: [],
    scrapeInterval: "1s",
    outages: [{
      what: "two are down",
      alert: "DynamoNoQuorum",
      cause: (cluster) => cluster.end(["n2", "n3"]),
    }, {
      what: "the third restarts, and a single read fails",
      alert: "DynamoRequestsFailing",
      cause: async (cluster) => {
        await restart(cluster, ["n1"]);
        await until("n1 is ready", async () => await cluster.ask("n1", "GET", "/ready") === 200);
        equal(await cluster.ask("n1", "GET", "/kv/k"), 503);
        await cluster.untilSeries("dynamo_recovering == 1");
        await cluster.untilSeries('ALERTS{alertname="DynamoClusterDown"}');
      },
      repair: async (cluster) => {
        await restart(cluster, ["n2", "n3"]);
        await cluster.untilHealthy();
      },
    }, {
      what: "two start on empty disks",
      alert: "DynamoRangesInDoubt",
      labels: 'owner="n3",directory=~".+"',
      cause: async (cluster) => {
        await cluster.end(cluster.ids);
        for (const id of ["n2", "n3"]) cluster.emptyDisk(id);
        for (const id of cluster.ids) cluster.start(id);
      },
    }, {
      what: "each has another secret",
      alert: "DynamoClusterDown",
      cause: async (cluster) => {
        await cluster.end(cluster.ids);
        await cluster.untilSeries("up == 0", 3);
        for (const id of cluster.ids) {
          cluster.write({ [`secret-${id}`]: `the-secret-of-${id}` });
          cluster.start(id, `secret-${id}`);
        }
        await cluster.untilSeries("dynamo_ready == 0", 3);
      },
    }],
  },
];

Deno.test("each critical rule has an outage", () => {
  const critical = RULES.filter(({ severity }) => severity === "critical").map(({ name }) => name);
  const caused = STORIES.flatMap(({ outages }) => outages.map(({ alert }) => alert));
  deepEqual(new Set(caused), new Set(critical));
});

for (const story of STORIES) {
  Deno.test(
    `alerts of ${story.name}`,
    { ignore },
    (t) =>
      withScrapedCluster(story, async (cluster) => {
        await cluster.untilSeries(CRITICAL, 0);
        for (const { what, alert, labels = "", cause, traffic, repair } of story.outages) {
          const query = `group(ALERTS{alertname="${alert}",severity="critical",${labels}})`;
          const hasPassed = await t.step(`${what}: ${alert}`, async () => {
            await cluster.untilSeries(query, 0);
            await cause?.(cluster);
            await cluster.untilSeries(query, 1, traffic && (() => traffic(cluster)));
            await repair?.(cluster);
          });
          ok(hasPassed, what);
        }
      }),
  );
}

Deno.test(
  "clients' mistakes and a rolling restart raise no critical alert",
  { ignore },
  () =>
    withScrapedCluster({ nodes: 3, flags: [], scrapeInterval: "2s" }, async (cluster) => {
      await cluster.untilSeries(CRITICAL, 0);
      const calmSinceMs = Date.now();
      const traffic = () =>
        Promise.all(cluster.ids.flatMap((id) => [
          cluster.ask(id, "PUT", `/kv/${crypto.randomUUID()}`, "v"),
          cluster.ask(id, "GET", "/kv/absent"),
          cluster.ask(id, "GET", "/kv/k?r=9"),
          cluster.ask(id, "PUT", "/kv/k", "v", "a-wrong-token"),
        ]));
      for (const id of cluster.ids) {
        await cluster.end([id], "SIGTERM");
        await cluster.untilSeries('ALERTS{alertname="DynamoPeerDown"}', 2, traffic);
        await cluster.untilSeries('ALERTS{alertname="DynamoNodeDown"}', 1, traffic);
        cluster.start(id);
        await cluster.untilSeries("dynamo_quorum_ready == 1", 3, traffic);
        await cluster.untilHealthy();
      }
      for (const outcome of ["served", "rejected", "unauthorized"]) {
        await cluster.untilSeries(`sum(dynamo_kv_requests_total{outcome="${outcome}"}) > 0`);
      }
      const calm = `${Date.now() - calmSinceMs}ms`;
      deepEqual(await cluster.query(`count_over_time(${CRITICAL}[${calm}])`), []);
    }),
);
