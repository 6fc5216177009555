/**
 * Compose and a real Kubernetes API server accept the files in `deploy/`. No container runs. This needs
 * `docker-compose`, `kube-apiserver`, `kubectl`, `etcd` and `openssl` on the PATH.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { stringify } from "yaml";
import { freePorts } from "../nodes/system/ports.ts";
import { broken, deployFile, statefulSet, verdictOf } from "./deploy_files.ts";
import { outputOf } from "./installed_package.ts";
import { until, withDirectory } from "./live_cluster.ts";
import { runTask } from "./new_machine.ts";
import { PROJECT } from "./sources.ts";

type Kubectl = (...args: string[]) => ReturnType<typeof verdictOf>;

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

/** Runs etcd and an API server on loopback, with a key and a token of their own. */
async function withApiServer(cwd: string, work: (kubectl: Kubectl) => Promise<void>) {
  const [port, client, peer] = freePorts("127.0.0.1", 3);
  const token = crypto.randomUUID();
  await Deno.writeTextFile(join(cwd, "tokens.csv"), `${token},test,1,system:masters\n`);
  await Deno.writeTextFile(join(cwd, "kubeconfig"), "");
  await outputOf(cwd, "openssl", "genrsa", "-out", "accounts.key", "2048");
  const kubectl: Kubectl = (...args) =>
    verdictOf("kubectl", [
      `--kubeconfig=${cwd}/kubeconfig`,
      `--cache-dir=${cwd}/cache`,
      `--server=https://127.0.0.1:${port}`,
      `--certificate-authority=${cwd}/certs/apiserver.crt`,
      `--token=${token}`,
      ...args,
    ]);
  const start = (program: string, args: string[]) => runTask(program, { args, cwd, env: {} });
  const etcd = start("etcd", [
    `--listen-client-urls=http://127.0.0.1:${client}`,
    `--advertise-client-urls=http://127.0.0.1:${client}`,
    `--listen-peer-urls=http://127.0.0.1:${peer}`,
  ]);
  await using running = new AsyncDisposableStack();
  running.defer(etcd.end);
  const server = start("kube-apiserver", [
    `--etcd-servers=http://127.0.0.1:${client}`,
    `--secure-port=${port}`,
    "--bind-address=127.0.0.1",
    "--advertise-address=127.0.0.1",
    "--endpoint-reconciler-type=none",
    "--cert-dir=certs",
    "--token-auth-file=tokens.csv",
    "--service-cluster-ip-range=10.0.0.0/24",
    "--service-account-issuer=test",
    "--service-account-key-file=accounts.key",
    "--service-account-signing-key-file=accounts.key",
  ]);
  running.defer(server.end);
  await until("the API server is ready", async () => {
    return (await kubectl("get", "--raw=/readyz")).success;
  }).catch((error) => assert.fail(`${error.message}\n${server.stderr().slice(-2_000)}`));
  await work(kubectl);
}

Deno.test("deploy: a kube-apiserver accepts the manifests, and no broken copy", (t) =>
  withDirectory((directory) =>
    withApiServer(directory, async (kubectl) => {
      const accepts = async (...args: string[]) => {
        const { success, output } = await kubectl(...args, "--warnings-as-errors");
        assert.ok(success, output);
        return output;
      };
      const copy = join(directory, "copy.yaml");
      const refuses = async (name: string, right: string, wrong: string, why: RegExp) => {
        await Deno.writeTextFile(copy, broken(deployFile(name), right, wrong));
        const verdict = await kubectl(
          "create",
          "--dry-run=server",
          "--warnings-as-errors",
          "-f",
          copy,
        );
        assert.ok(!verdict.success, `${name} is accepted with '${wrong}'`);
        assert.match(verdict.output, why);
      };
      await accepts("label", "namespace", "default", "pod-security.kubernetes.io/warn=restricted");

      await t.step("broken copies", async () => {
        const set = "kubernetes/statefulset.yaml";
        await refuses(set, "io/name: dynamo", "io/name: other", /does not match/);
        await refuses(set, "livenessProbe", "lifenessProbe", /unknown field/);
        await refuses(set, "runAsNonRoot: true", "runAsNonRoot: false", /PodSecurity/);
        await refuses("kubernetes/services.yaml", "None", "Nowhere", /clusterIP/);
        await refuses("kubernetes/disruption-budget.yaml", "able: 1", "able: -1", /maxUnavailable/);
      });

      await t.step("the indexed Job", async () => {
        await refuses("batch/job.yaml", "Mode: Indexed", "Mode: Numbered", /completionMode/);
        await accepts("apply", "-f", join(PROJECT, "deploy", "batch"));
      });

      await t.step("the cluster's objects, and a pod as the StatefulSet makes it", async () => {
        await accepts("apply", "-f", join(PROJECT, "deploy", "kubernetes"));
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
      });
    })
  ));
