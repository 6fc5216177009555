/**
 * A test RPC server named n2, on a real socket, which calls the test's handler instead of a
 * replica.
 */
import { makeInitialRing } from "../../../lib/dynamo/ring/initial_ring.ts";
import type { Boot } from "../../../lib/dynamo/types/boot.ts";
import { clusterConfig } from "../../../lib/dynamo/types/config.ts";
import type { InitialClusterConfig } from "../../../lib/dynamo/types/initial_config.ts";
import type { PeerReply, PeerRequest } from "../../../lib/dynamo/types/peer_messages.ts";
import { SeededRandom } from "../../../lib/random/seeded.ts";
import { problem } from "../../http/problems.ts";
import { BearerCheck } from "../../system/secret.ts";
import { envelopeOf } from "../messages.ts";
import { RpcServer } from "../server.ts";

export const SECRET = "a-secret-of-tests";

export function initialConfigAt(url: string, cluster = "tests"): InitialClusterConfig {
  const members = [
    { id: "n1", url: "http://127.0.0.1:1", weight: 1 },
    { id: "n2", url, weight: 1 },
  ];
  const config = clusterConfig({ cluster, n: 2 });
  return { config, members, ring: makeInitialRing(members, config, SeededRandom.from(1)) };
}

export function bootOf(self: string): Boot {
  return { self, dataId: "data", incarnation: 1, bootNumber: 0, writes: 0, hints: [] };
}

export type Handler = (request: PeerRequest, answer: (reply: PeerReply) => void) => void;

export interface PeerOptions {
  readonly serverCluster?: string;
  readonly serverId?: string;
}

interface RpcPeer {
  readonly url: string;
  /** The `performance.now()` at which each HTTP request arrived. */
  readonly requests: readonly number[];
  stopAccepting(): void;
  shutdown(): Promise<void>;
}

export function startPeer(handler: Handler, options: PeerOptions = {}): RpcPeer {
  const bearer = new BearerCheck(SECRET);
  const requests: number[] = [];
  // The RPC server is added later: its configuration needs the port, so listening comes first.
  const servers: RpcServer[] = [];
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, (request) => {
    requests.push(performance.now());
    if (!bearer.passes(request.headers.get("authorization"))) {
      return problem("unauthorized", "no secret");
    }
    return (servers[0] as RpcServer).handle(request);
  });
  const url = `http://127.0.0.1:${server.addr.port}`;
  const initialConfig = initialConfigAt(url, options.serverCluster);
  servers.push(
    new RpcServer(
      initialConfig,
      envelopeOf(initialConfig, bootOf(options.serverId ?? "n2")),
      (_from, request, answer) => handler(request, answer),
    ),
  );
  const stopAccepting = () => (servers[0] as RpcServer).stopAccepting();
  return { url, requests, stopAccepting, shutdown: () => server.shutdown() };
}
