import { equal, match } from "node:assert/strict";
import { Ring } from "../../lib/dynamo/ring/ring.ts";
import type { ClusterConfig } from "../../lib/dynamo/types/config.ts";
import { makeInitialConfig } from "../config/cluster_config_file.ts";
import { whyNoQuorum } from "./fitness.ts";

function why(settings: Partial<ClusterConfig>, ...up: string[]): string {
  const urls = [1, 2, 3, 4, 5].map((port) => `http://127.0.0.1:${port}`);
  const { config, ring } = makeInitialConfig({ config: settings, seed: 1 }, urls);
  return whyNoQuorum(config, Ring.over(ring, config.n), new Set(up)) ?? "";
}

Deno.test("stand-ins count for a sloppy quorum, and only owners for a strict one", () => {
  equal(why({}, "n1", "n2"), "");
  match(why({}, "n1"), /need 2 replicas: some keys have 1/);
  equal(why({ sloppy: false }, "n1", "n2", "n3", "n4"), "");
  match(why({ sloppy: false }, "n1", "n2"), /need 2 owners/);
  match(why({ pw: 3 }, "n1", "n2", "n3", "n4"), /need 3 owners: some keys have 2/);
});
