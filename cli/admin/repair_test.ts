import assert from "node:assert/strict";
import { withCluster } from "../../tests/support/live_cluster.ts";
import { Access } from "./access.ts";
import { replacing } from "./backup/members_under_test.ts";
import { repair } from "./repair.ts";

Deno.test("repair: no member compares while another still builds its trees", () =>
  withCluster({ nodes: 2, config: { n: 2 } }, async (cluster) => {
    const [n1, n2] = cluster.nodes.map(({ url }) => url);
    const access = new Access({ url: [n1], secretFile: cluster.secretFile, json: true });
    // n2 reports in its first three answers that its trees are not built.
    let unready = 3;
    let isBuilt = false;
    const orders = [];
    const ask = access.ask.bind(access);
    access.ask = async (url, route, ...rest) => {
      if (route === "POST /anti-entropy") orders.push([url, isBuilt]);
      const answer = await ask(url, route, ...rest);
      if (url !== n2 || route !== "GET /status") return answer;
      const ready = unready-- <= 0 && answer.antiEntropy.ready;
      isBuilt ||= ready;
      return { ...answer, antiEntropy: { ...answer.antiEntropy, ready } };
    };
    using _stdout = replacing(Deno.stdout, "writeSync", ({ length }) => length);
    await repair(access);
    assert.deepEqual(orders, [[n1, true], [n2, true]]);
  }));
