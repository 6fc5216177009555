/**
 * Reads the files in `deploy/`, and works out the command that Compose, Kubernetes or systemd would
 * start from them.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { parse } from "yaml";
import { PROJECT } from "../support/sources.ts";

type Variables = Record<string, string>;

/** How one node is started, with the hosts and paths that the deployment files specify. */
export interface Launch {
  /** The host name at which peers reach the node. */
  readonly host: string;
  readonly command: readonly string[];
  readonly env: Variables;
}

interface PodVariable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: {
    fieldRef?: { fieldPath: string };
    configMapKeyRef?: { name: string; key: string; optional?: boolean };
  };
}

export const deployFile = (name: string): string =>
  Deno.readTextFileSync(join(PROJECT, "deploy", name));

/** Returns the words of the guide's `admin init` whose line begins with `start`, from `dynamo` on. */
export function guidesInit(start: string): string[] {
  const lines = Deno.readTextFileSync(join(PROJECT, "docs/operations.md")).split("\n");
  const line = lines.find((each) => each.startsWith(start) && each.includes("admin init"));
  return /dynamo admin init.*/.exec(line ?? "")?.[0].split(" ") ?? assert.fail(start);
}

/** Returns `text` with `right` replaced by `wrong`. Fails if `text` does not contain `right`. */
export function broken(text: string, right: string, wrong: string): string {
  assert.ok(text.includes(right), `there is no '${right}' to break`);
  return text.replace(right, wrong);
}

/** Returns the rest of each line that begins with `start`. */
export function linesAfter(start: string, text: string): string[] {
  return text.split("\n").filter((line) => line.startsWith(start))
    .map((line) => line.slice(start.length));
}

function variablesIn(lines: readonly string[]): Variables {
  return Object.fromEntries(lines.map((line) => line.split(/=(.*)/, 2)));
}

function inImage(host: string, args: readonly string[], env: Variables): Launch {
  const file = deployFile("Dockerfile");
  const [entrypoint = ""] = linesAfter("ENTRYPOINT ", file);
  return {
    host,
    command: [...JSON.parse(entrypoint), ...args],
    env: { ...variablesIn(linesAfter("ENV ", file)), ...env },
  };
}

/**
 * Returns the nodes that Compose would start. `shell` holds the environment variables of the user
 * who runs Compose.
 */
export function composeLaunches(shell: Variables): (Launch & { healthcheck: string[] })[] {
  const text = deployFile("compose.yaml")
    .replaceAll(/\$\{(\w+):\?.*\}/g, (_, name) => shell[name] ?? assert.fail(name));
  const { services } = parse(text, { merge: true });
  return Object.keys(services).map((name) => {
    const { command, environment, healthcheck } = services[name];
    return { ...inImage(name, command, environment), healthcheck: healthcheck.test.slice(1) };
  });
}

export const statefulSet = () => parse(deployFile("kubernetes/statefulset.yaml"));

/** The StatefulSet's file as `apply.sh` fills it in for a new cluster. */
export const newStatefulSet = (): string =>
  broken(deployFile("kubernetes/statefulset.yaml"), "replicas: -1", "replicas: 3");

/** `configMaps` has the values of the ConfigMaps that exist, as `NAME/KEY`. */
export function podLaunch(ordinal: number, configMaps: Variables = {}): Launch {
  const { metadata, spec } = statefulSet();
  const [container] = spec.template.spec.containers;
  const pod = `${metadata.name}-${ordinal}`;
  const fields: Variables = { "metadata.name": pod, "metadata.namespace": "shop" };
  const env: Variables = {};
  for (const { name, value, valueFrom } of container.env as PodVariable[]) {
    const entry = valueFrom?.configMapKeyRef;
    const stored = entry && configMaps[`${entry.name}/${entry.key}`];
    if (entry?.optional && stored === undefined) continue;
    env[name] = stored ??
      value?.replaceAll(/\$\((\w+)\)/g, (whole, earlier) => env[earlier] ?? whole) ??
      fields[valueFrom?.fieldRef?.fieldPath ?? ""] ?? assert.fail(name);
  }
  return inImage(`${pod}.${spec.serviceName}.shop.svc`, container.args, env);
}

export function unitLaunch(id: string): Launch {
  const [command = ""] = linesAfter("ExecStart=", deployFile("systemd/dynamo.service"));
  const lines = deployFile("systemd/node.env").split("\n").filter((line) => /^\w/.test(line));
  return {
    host: `${id}.example.com`,
    command: command.split(" "),
    // systemd does not search the service's PATH for the program, but this test has to.
    env: { PATH: "/opt/dynamo/bin:$PATH", ...variablesIn(lines), DYNAMO_ID: id },
  };
}

/**
 * Runs a program to completion. Returns whether it succeeded, and its standard output and error
 * together.
 */
export async function verdictOf(
  program: string,
  args: string[],
  env: Variables = {},
): Promise<{ success: boolean; output: string }> {
  const { success, stdout, stderr } = await new Deno.Command(program, { args, env }).output();
  const output = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes)).join("");
  return { success, output };
}
