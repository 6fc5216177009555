/** Tests the alert for overdue work with a real Prometheus. No work is overdue within a minute. */
import { deepEqual, equal } from "node:assert/strict";
import { until } from "../support/until.ts";
import { SECRET, withScrapedCluster } from "./prometheus_cluster.ts";
import { hasProgram } from "./prometheus_rules.ts";

const ALERT = "DynamoWorkOverdue";
/** With these settings, every bound is below that minute. */
const FLAGS = Object.entries({
  "n": 2,
  "r": 1,
  "w": 1,
  "partitions": 16,
  "timeout-ms": 400,
  "patience-ms": 200,
  "anti-entropy-interval-ms": 500,
  "scrub-interval-ms": 200,
  "reap-interval-ms": 500,
  "tombstone-grace-ms": 5_000,
}).flatMap(([name, value]) => [`--${name}`, String(value)]);

Deno.test("overdue work raises an alert with its cause, which ends with that cause", {
  ignore: !hasProgram("prometheus"),
}, () =>
  withScrapedCluster({ nodes: 2, flags: FLAGS, scrapeInterval: "1s" }, async (cluster) => {
    const pause = async (pause: boolean) =>
      equal(
        await cluster.ask("n1", "POST", "/anti-entropy", JSON.stringify({ pause }), SECRET),
        200,
      );
    await cluster.untilSeries("dynamo_comparison_age_seconds", 2);
    await cluster.untilSeries("dynamo_scrub_age_seconds", 2);
    await until(
      "a put succeeds",
      async () => await cluster.ask("n1", "PUT", "/kv/k?timeoutMs=5000", "v") === 200,
    );
    deepEqual(await cluster.descriptions(ALERT), []);

    await cluster.end(["n2"]);
    await pause(true);
    equal(await cluster.ask("n1", "DELETE", "/kv/k?timeoutMs=5000"), 200);
    await cluster.untilSeries(`ALERTS{alertname="${ALERT}"}`, 3);
    deepEqual((await cluster.descriptions(ALERT)).toSorted(), [
      "Cause: anti-entropy is paused.",
      "Cause: anti-entropy is paused.",
      "Cause: n2 is down or cut off.",
    ]);

    cluster.start("n2");
    await pause(false);
    await cluster.untilSeries("dynamo_deleted_keys == 0", 2);
    await cluster.untilSeries(`ALERTS{alertname="${ALERT}"}`, 0);
  }));
