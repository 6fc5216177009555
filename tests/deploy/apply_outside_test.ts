/**
 * Tests that applying the files for Kubernetes, as the manual says or with a plain `kubectl apply`,
 * never shrinks a cluster. This needs the programs that `controllers_outside_test.ts` needs.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { VERSION } from "../../nodes/system/version.ts";
import { outputOf } from "../package/installed_package.ts";
import { LATEST, type Release, releasesFrom } from "../released/released.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { pageOf } from "../support/markdown.ts";
import { PROJECT } from "../support/sources.ts";
import { until } from "../support/until.ts";
import { broken } from "./deploy_files.ts";
import { bashWithKubectl, withControlPlane } from "./kubernetes.ts";
import { NODES, Objects } from "./objects.ts";

const IMAGE = `dynamo-simulator:${VERSION}`;
const PLAIN_APPLY = "kubectl apply -f deploy/kubernetes";
const FIRST_WITH_KUBERNETES: Release = "e82594cd";

/** Returns the first block of a page of the manual that contains `text`. */
function blockWith(page: string, text: string): string {
  const { blocks } = pageOf("", Deno.readTextFileSync(join(PROJECT, "docs", page)));
  return blocks.find(({ code }) => code.includes(text))?.code ?? assert.fail(text);
}

/** The guide's line that applies the files, which is the line before `roll.sh`. */
const [GUIDES_APPLY] = blockWith("operations.md", "roll.sh").split("\n");

/** The StatefulSet of one control plane. There is no machine, so a deleted pod ends at once. */
class Cluster {
  constructor(readonly directory: string, readonly objects: Objects) {}

  async run(script: string): Promise<void> {
    const { success, output } = await bashWithKubectl(this.directory, `set -e\n${script}`);
    assert.ok(success, output);
  }

  async delete(): Promise<void> {
    await this.objects.run("delete", "statefulset", "dynamo", "--ignore-not-found");
    await this.objects.run("delete", "pods", "--all");
  }

  /** Starts again with the release's StatefulSet, and scales it if `replicas` is not its own 3. */
  async install(release: Release, replicas: number): Promise<void> {
    await this.delete();
    const file = `${release}:deploy/kubernetes/statefulset.yaml`;
    const path = join(this.directory, "released.yaml");
    await Deno.writeTextFile(path, await outputOf(PROJECT, "git", "show", file));
    await this.objects.run("apply", "-f", path);
    if (replicas !== 3) await this.scale(replicas);
    await this.untilPods(replicas);
  }

  async scale(replicas: number): Promise<void> {
    await this.objects.run("scale", "statefulset", "dynamo", `--replicas=${replicas}`);
  }

  async untilPods(count: number): Promise<void> {
    await until(`${count} pods exist`, async () => (await this.uids()).length === count);
  }

  async uids(): Promise<string[]> {
    return (await this.objects.pods(NODES)).map(({ metadata }) => metadata.uid);
  }

  field(path: string): Promise<string> {
    return this.objects.field("statefulset/dynamo", path);
  }

  /** Applies the files in both ways, and checks that the same pods are left. */
  async assertApplyKeeps(replicas: number): Promise<void> {
    await this.untilPods(replicas);
    const pods = await this.uids();
    await bashWithKubectl(this.directory, PLAIN_APPLY);
    assert.equal(await this.field(".spec.replicas"), `${replicas}`);
    await this.run(GUIDES_APPLY);
    assert.equal(await this.field(".spec.replicas"), `${replicas}`);
    assert.equal(await this.field(".spec.template.spec.containers[0].image"), IMAGE);
    await until("the controller has acted", async () => {
      const observed = await this.field(".status.observedGeneration");
      return observed === await this.field(".metadata.generation");
    });
    assert.deepEqual(await this.uids(), pods);
  }
}

async function installsAndGrows(cluster: Cluster): Promise<void> {
  await cluster.run(GUIDES_APPLY);
  await cluster.assertApplyKeeps(3);
  await cluster.scale(5);
  await cluster.assertApplyKeeps(5);
}

async function upgrades(cluster: Cluster, replicas: number): Promise<void> {
  await cluster.install(LATEST, replicas);
  await cluster.assertApplyKeeps(replicas);
  await cluster.scale(replicas + 1);
  await cluster.assertApplyKeeps(replicas + 1);
}

async function keepsToItsNamespace(cluster: Cluster): Promise<void> {
  await cluster.delete();
  await cluster.run(`
    kubectl create namespace shop
    bash deploy/kubernetes/apply.sh --namespace shop
    kubectl scale statefulset dynamo --replicas 5 --namespace shop
    bash deploy/kubernetes/apply.sh --namespace shop
    cp -r deploy/kubernetes "$HOME/copy"
    sed -i 's/^metadata:/&\\n  namespace: shop/' "$HOME"/copy/*.yaml
    bash "$HOME/copy/apply.sh"`);
  const replicas = ["--output=jsonpath={.items[*].spec.replicas}", "--all-namespaces"];
  assert.equal(await cluster.objects.run("get", "statefulsets", ...replicas), "5");
}

async function stopsIfLookupFails(cluster: Cluster): Promise<void> {
  await cluster.install(LATEST, 5);
  const { success, output } = await bashWithKubectl(
    cluster.directory,
    `kubectl() { [[ $1 != get ]] || { echo timed out >&2; return 1; }; command kubectl "$@"; }
    export -f kubectl
    bash deploy/kubernetes/apply.sh`,
  );
  assert.deepEqual({ success, output }, { success: false, output: "timed out\n" });
  assert.equal(await cluster.field(".spec.replicas"), "5");
}

async function upgradesWithAllPodsStopped(cluster: Cluster, release: Release): Promise<void> {
  await cluster.install(release, 5);
  await cluster.run(broken(blockWith("upgrading.md", "--replicas 0"), "replicas 3", "replicas 5"));
  await cluster.untilPods(5);
  const images = (await cluster.objects.pods(NODES)).map(({ spec }) => spec.containers[0].image);
  assert.deepEqual(images, Array(5).fill(IMAGE));
  assert.equal(await cluster.field(".spec.updateStrategy"), '{"type":"OnDelete"}');
}

Deno.test("deploy: applying the files never shrinks a cluster", (t) =>
  withDirectory((directory) =>
    withControlPlane(directory, async (kubectl) => {
      const cluster = new Cluster(directory, new Objects(directory, kubectl));
      await t.step("a new cluster, which then grows", () => installsAndGrows(cluster));
      for (const replicas of [3, 5]) {
        await t.step(`${replicas} pods of the last release`, () => upgrades(cluster, replicas));
      }
      await t.step("a namespace as a flag, or in the files", () => keepsToItsNamespace(cluster));
      await t.step("a failed lookup is no new cluster", () => stopsIfLookupFails(cluster));
      for (const release of releasesFrom(FIRST_WITH_KUBERNETES).slice(0, -1)) {
        await t.step(
          `the manual's upgrade from ${release}, with all pods stopped`,
          () => upgradesWithAllPodsStopped(cluster, release),
        );
      }
    })
  ));
