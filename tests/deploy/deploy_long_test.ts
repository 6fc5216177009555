/** Tests that the command lines and variables in `deploy/` start a working cluster. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { composeLaunches, guidesInit, podLaunch, statefulSet, unitLaunch } from "./deploy_files.ts";
import { Machines, SECRET, setUp, TOKEN } from "./machines.ts";
import { fingerprintOf, outputOf } from "../package/installed_package.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { until } from "../support/until.ts";

const WAITING = "Only for a new cluster";

async function runCompose(root: string): Promise<void> {
  const launches = composeLaunches({ DYNAMO_SECRET: SECRET, DYNAMO_KV_TOKEN: TOKEN });
  await using machines = new Machines(root, launches);
  const [program = "", ...args] = launches[0]?.healthcheck ?? [];
  const check = () => outputOf(root, program, ...args.map((word) => machines.mapped(0, word)));
  for (const node of [0, 1, 2]) machines.start(node);
  await machines.untilLogged(0, WAITING);
  await assert.rejects(check());
  await machines.run(0, guidesInit("docker compose exec n1 "));
  await machines.assertServes();
  await check();
}

async function runUnit(root: string): Promise<void> {
  const launches = ["n1", "n2", "n3"].map(unitLaunch);
  // The node.env of 0.7.0 has this variable, without a value until the user enters one.
  launches[1].env.DYNAMO_CLUSTER_ID = "";
  await using machines = new Machines(root, launches, "https");
  for (const node of [0, 1, 2]) machines.start(node);
  await machines.run(0, guidesInit("dynamo admin init --url https:"));
  machines.signal(0, "SIGHUP");
  await machines.assertServes();
  await machines.stop(0);
}

async function runPods(root: string): Promise<void> {
  const [container] = statefulSet().spec.template.spec.containers;
  const launches = [0, 1, 2, 3].map((pod) => podLaunch(pod));
  await using machines = new Machines(root, launches);
  // A pod that waits for `init` must not be restarted, and must get no clients.
  for (const pod of [0, 1, 2]) machines.start(pod);
  await machines.untilLogged(1, WAITING);
  await machines.untilOk(1, container.startupProbe.httpGet.path);
  await machines.untilOk(1, container.livenessProbe.httpGet.path);
  assert.equal((await machines.call(1, container.readinessProbe.httpGet.path))[0], 503);
  const init = [...guidesInit("kubectl exec dynamo-0 "), "--json"];
  const { clusterId } = JSON.parse(await machines.run(0, init));
  await machines.assertServes();

  // From here on, two pods start with the optional ConfigMap, which 0.7.0's guide has created.
  for (const pod of [2, 3]) launches[pod] = podLaunch(pod, { "dynamo/cluster-id": clusterId });
  assert.equal(launches[2].env.DYNAMO_CLUSTER_ID, clusterId);

  machines.start(3);
  await machines.untilOk(3, container.readinessProbe.httpGet.path);
  await until("the fourth pod is a member", async () => {
    return JSON.parse((await machines.call(3, "/status"))[1]).memberStatus === "member";
  });
  assert.deepEqual(await machines.call(3, "/kv/greeting"), [200, "hello"]);

  // Imitate a rollout: each new pod must pass its readiness probe, and then serve.
  const probe = container.readinessProbe.httpGet.path;
  for (const pod of [3, 2, 1, 0]) {
    await machines.stop(pod);
    machines.start(pod);
    await machines.untilOk(pod, probe);
    assert.deepEqual(await machines.call(pod, "/kv/greeting"), [200, "hello"]);
  }

  // A pod that starts without peers must block a rollout, and a pod that has already served must
  // stay in the Service.
  await Promise.all([0, 1, 2].map((pod) => machines.stop(pod)));
  await until(
    "no quorum is left",
    async () => (await machines.call(3, "/ready?quorum"))[0] === 503,
  );
  assert.equal((await machines.call(3, probe))[0], 200);
  await machines.stop(3);
  // A pod whose volume is not mounted waits, with or without the ConfigMap.
  for (const [pod, logged] of [[1, WAITING], [2, `the cluster with the id '${clusterId}'`]]) {
    const volume = machines.mapped(pod, "/data");
    await Deno.rename(volume, `${volume}.unmounted`);
    machines.start(pod);
    await machines.untilLogged(pod, logged);
    await machines.stop(pod);
    await Deno.remove(volume, { recursive: true });
    await Deno.rename(`${volume}.unmounted`, volume);
  }
  machines.start(0);
  await machines.untilOk(0, container.livenessProbe.httpGet.path);
  assert.equal((await machines.call(0, probe))[0], 503);
  for (const pod of [1, 2, 3]) machines.start(pod);
  for (const pod of [0, 1, 2, 3]) await machines.untilOk(pod, probe);
}

Deno.test("deploy: the files' command lines and variables make clusters", (t) =>
  withDirectory(async (root) => {
    await setUp(root);
    const installed = fingerprintOf(join(root, "prefix"));
    await t.step("Compose", () => runCompose(root));
    await t.step("systemd, with TLS and a reload", () => runUnit(root));
    await t.step("Kubernetes, with a fourth pod, a rollout and an outage", () => runPods(root));
    assert.equal(fingerprintOf(join(root, "prefix")), installed);
  }));
