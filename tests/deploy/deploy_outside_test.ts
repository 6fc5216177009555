/**
 * Compose and a real Kubernetes API server accept the files in `deploy/`. No container runs. This needs
 * `docker-compose`, `kube-apiserver`, `kubectl`, `etcd` and `openssl` on the PATH.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { stringify } from "yaml";
import { withDirectory } from "../support/live_cluster.ts";
import { pageOf } from "../support/markdown.ts";
import { PROJECT } from "../support/sources.ts";
import { broken, deployFile, newStatefulSet, statefulSet, verdictOf } from "./deploy_files.ts";
import { bashWithKubectl, withApiServer } from "./kubernetes.ts";

Deno.test("deploy: docker-compose accepts its file, and no broken copy", () =>
  withDirectory(async (directory) => {
    const config = async (text: string, DYNAMO_SECRET = "a-secret-of-tests") => {
      const path = join(directory, "compose.yaml");
      await Deno.writeTextFile(path, text);
      const env = { DYNAMO_SECRET, DYNAMO_KV_TOKEN: "a-token-of-tests" };
      return await verdictOf("docker-compose", ["--file", path, "config", "--quiet"], env);
    };
    const file = deployFile("compose.yaml");
    assert.deepEqual(await config(file), { success: true, output: "" });
    assert.match((await config(file, "")).output, /DYNAMO_SECRET/);
    assert.match((await config(broken(file, "read_only", "readonly"))).output, /readonly/);
    assert.match((await config(broken(file, "n3:/data", "n4:/data"))).output, /undefined volume/);
  }));

/** Stands in for the definition of `VolumeSnapshot` that a storage driver installs. */
const SNAPSHOT_DEFINITION = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: {
    name: "volumesnapshots.snapshot.storage.k8s.io",
    annotations: { "api-approved.kubernetes.io": "unapproved, only for this test" },
  },
  spec: {
    group: "snapshot.storage.k8s.io",
    scope: "Namespaced",
    names: { kind: "VolumeSnapshot", plural: "volumesnapshots" },
    versions: [{
      name: "v1",
      served: true,
      storage: true,
      schema: { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } },
    }],
  },
};

const snapshot = (name, readyToUse) => ({
  apiVersion: "snapshot.storage.k8s.io/v1",
  kind: "VolumeSnapshot",
  metadata: { name },
  status: { readyToUse, restoreSize: "1Mi" },
});

Deno.test("deploy: a kube-apiserver accepts the manifests, and no broken copy", (t) =>
  withDirectory((directory) =>
    withApiServer(directory, async (kubectl) => {
      const accepts = async (...args: string[]) => {
        const { success, output } = await kubectl(...args, "--warnings-as-errors");
        assert.ok(success, output);
        return output;
      };
      const copy = join(directory, "copy.yaml");
      const refuses = async (file: string, right: string, wrong: string, why: RegExp) => {
        await Deno.writeTextFile(copy, broken(file, right, wrong));
        const verdict = await kubectl(
          "create",
          "--dry-run=server",
          "--warnings-as-errors",
          "-f",
          copy,
        );
        assert.ok(!verdict.success, `the file is accepted with '${wrong}'`);
        assert.match(verdict.output, why);
      };
      await accepts("label", "namespace", "default", "pod-security.kubernetes.io/warn=restricted");

      await t.step("broken copies", async () => {
        const set = newStatefulSet();
        await refuses(set, "io/name: dynamo", "io/name: other", /does not match/);
        await refuses(set, "livenessProbe", "lifenessProbe", /unknown field/);
        await refuses(set, "runAsNonRoot: true", "runAsNonRoot: false", /PodSecurity/);
        await refuses(deployFile("kubernetes/services.yaml"), "None", "Nowhere", /clusterIP/);
        const budget = deployFile("kubernetes/disruption-budget.yaml");
        await refuses(budget, "able: 1", "able: -1", /maxUnavailable/);
      });

      await t.step("the indexed Job", async () => {
        const job = deployFile("batch/job.yaml");
        await refuses(job, "Mode: Indexed", "Mode: Numbered", /completionMode/);
        await accepts("apply", "-f", join(PROJECT, "deploy", "batch"));
      });

      await t.step("the cluster's objects, and a pod as the StatefulSet makes it", async () => {
        const script = "bash deploy/kubernetes/apply.sh --warnings-as-errors";
        const applied = await bashWithKubectl(directory, script);
        assert.ok(applied.success, applied.output);
        // The server checks a pod more closely than the template of a StatefulSet.
        const { template: { metadata, spec }, volumeClaimTemplates: [claim] } = statefulSet().spec;
        const { name } = claim.metadata;
        spec.volumes.push({ name, persistentVolumeClaim: { claimName: name } });
        const pod = { apiVersion: "v1", kind: "Pod", metadata: { ...metadata, name: "pod" }, spec };
        await Deno.writeTextFile(copy, stringify(pod));
        await accepts("create", "serviceaccount", "default");
        await accepts("create", "-f", copy);
        // The server does not compare these selectors with any pod by itself.
        for (const object of ["service/dynamo", "service/dynamo-peers", "pdb/dynamo"]) {
          const { selector } = JSON.parse(await accepts("get", object, "--output=json")).spec;
          assert.deepEqual(selector.matchLabels ?? selector, metadata.labels, object);
        }
        // `admin init` must reach pods that are not ready.
        const peers = JSON.parse(await accepts("get", "service/dynamo-peers", "--output=json"));
        assert.equal(peers.spec.publishNotReadyAddresses, true);
      });

      await t.step("the runbook's lines for a restore from snapshots", async () => {
        const page = await Deno.readTextFile(join(PROJECT, "docs", "recovery.md"));
        const script = pageOf("", page).blocks.find(({ code }) => code.includes("kubectl scale"));
        const restore = () => bashWithKubectl(directory, script.code);
        const apply = async (object) => {
          await Deno.writeTextFile(copy, stringify(object));
          await accepts("apply", "-f", copy);
        };
        await accepts("delete", "pod", "pod");
        await apply(SNAPSHOT_DEFINITION);
        await accepts("wait", "--for=condition=Established", "-f", copy);
        for (const i of [0, 1, 2]) await apply(snapshot(`march-3-${i}`, i < 2));

        const early = await restore();
        assert.ok(!early.success, "the script runs although a snapshot is not ready");
        assert.match(early.output, /march-3-2 is missing or not ready/);
        const untouched = JSON.parse(await accepts("get", "statefulset", "dynamo", "-o=json"));
        assert.equal(untouched.spec.replicas, 3);

        await apply(snapshot("march-3-2", true));
        const { success, output } = await restore();
        assert.ok(success, output);
        const [{ metadata, spec }] = statefulSet().spec.volumeClaimTemplates;
        const claim = JSON.parse(
          await accepts("get", "pvc", `${metadata.name}-dynamo-2`, "-o=json"),
        );
        assert.deepEqual(claim.spec.resources, spec.resources);
        assert.equal(claim.spec.dataSource.name, "march-3-2");
        assert.match(await accepts("get", "statefulset", "dynamo", "-o=json"), /DYNAMO_RESTORED/);
      });
    })
  ));
