/** The advice for nodes that wait on empty stores, in their logs and in `admin status`. */
import { commandLine, quoted } from "../text/command.ts";
import type { Finding } from "./findings.ts";

/** The finding if no member answers, and a node at one of `urls` is waiting. */
export function waitingFinding(urls: readonly string[], flags: readonly string[]): Finding {
  const text = "no member answers: the nodes that run are waiting for a cluster, on empty stores.";
  const next = waitingAdvice(urls.join(), flags);
  return { code: "waiting", nodes: [], share: 1, text, next, grave: true };
}

/** `flags` are those besides `--url` that `admin` needs to reach the node at `url`. */
export function waitingAdvice(url: string, flags: readonly string[] = []): string {
  const init = commandLine(["admin init --url", ...[url, ...flags].map(quoted)].join(" "));
  return "If the cluster has run before, its volumes are missing: stop all nodes, mount the " +
    `volumes, and start the nodes again. Only for a new cluster, without keys, run \`${init}\`.`;
}
