/** A real Kubernetes control plane on loopback. It has no kubelet, so no container runs. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { freePorts } from "../../nodes/system/ports.ts";
import { verdictOf } from "./deploy_files.ts";
import { outputOf } from "../package/installed_package.ts";
import { PROJECT } from "../support/sources.ts";
import { until } from "../support/until.ts";
import { runTask } from "../support/new_machine.ts";

export type Kubectl = (...args: string[]) => ReturnType<typeof verdictOf>;

/** Runs a script of bash in `cwd`. Its `kubectl` talks to the API server of `directory`. */
export function bashWithKubectl(
  directory: string,
  script: string,
  cwd = PROJECT,
): ReturnType<typeof verdictOf> {
  const env = { KUBECONFIG: join(directory, "kubeconfig"), HOME: directory, TMPDIR: directory };
  return verdictOf("env", [`--chdir=${cwd}`, "bash", "-c", script], env);
}

/** Runs etcd and a Kubernetes API server on loopback, with a newly created key and token. */
export async function withApiServer(
  cwd: string,
  work: (kubectl: Kubectl) => Promise<void>,
): Promise<void> {
  const [port, client, peer] = freePorts("127.0.0.1", 3);
  const token = crypto.randomUUID();
  await Deno.writeTextFile(join(cwd, "tokens.csv"), `${token},test,1,system:masters\n`);
  const cluster = {
    server: `https://127.0.0.1:${port}`,
    "certificate-authority": "certs/apiserver.crt",
  };
  const config = {
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name: "test", cluster }],
    users: [{ name: "test", user: { token } }],
    contexts: [{ name: "test", context: { cluster: "test", user: "test" } }],
    "current-context": "test",
  };
  await Deno.writeTextFile(join(cwd, "kubeconfig"), JSON.stringify(config));
  await outputOf(cwd, "openssl", "genrsa", "-out", "accounts.key", "2048");
  const kubectl: Kubectl = (...args) =>
    verdictOf("kubectl", [
      `--kubeconfig=${cwd}/kubeconfig`,
      `--cache-dir=${cwd}/cache`,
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
    // This plugin would taint new machines, and there is no kubelet to remove the taint.
    "--disable-admission-plugins=TaintNodesByCondition",
  ]);
  running.defer(server.end);
  await until("the API server is ready", async () => {
    return (await kubectl("get", "--raw=/readyz")).success;
  }).catch((error) => assert.fail(`${error.message}\n${server.stderr().slice(-2_000)}`));
  await work(kubectl);
}

/**
 * Like {@link withApiServer}, but also runs the scheduler and the controllers that the files in
 * `deploy/` need.
 */
export function withControlPlane(
  cwd: string,
  work: (kubectl: Kubectl) => Promise<void>,
): Promise<void> {
  return withApiServer(cwd, async (kubectl) => {
    const common = ["--kubeconfig=kubeconfig", "--leader-elect=false", "--secure-port=0"];
    const controllers = "statefulset,job,disruption,persistentvolume-binder,serviceaccount";
    await using running = new AsyncDisposableStack();
    running.defer(runTask("kube-scheduler", { args: common, cwd, env: {} }).end);
    const args = [...common, `--controllers=${controllers}`];
    running.defer(runTask("kube-controller-manager", { args, cwd, env: {} }).end);
    await work(kubectl);
  });
}
