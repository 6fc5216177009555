/**
 * Starts one boot of a node: it serves from an open store, as its setup says, until it is stopped.
 * A process can boot its node several times (`node_runner.ts`).
 */
import type { Warning } from "../../lib/health/warnings.ts";
import type { Legs } from "../../lib/random/latency.ts";
import { ChangeLog } from "../host/change_log.ts";
import { NodeService } from "../host/node_service.ts";
import type { JoinAttributes } from "../host/service_options.ts";
import { createRest } from "../rest/rest.ts";
import type { RecordStore } from "../storage/storage.ts";
import type { CertificateInUse } from "./certificates.ts";
import type { Credentials } from "./credentials.ts";
import { listen } from "./listen.ts";
import type { NodeLog } from "../system/log.ts";
import { urlHost } from "../config/own_address.ts";
import { keepKeys, loadTokens } from "./seal_keys.ts";
import { RunningRequests, Shutdown, type StopPace } from "./shutdown.ts";
import type { NodeSetup } from "./start_decision.ts";
import type { ZoneLatency } from "../../lib/random/zone_latency.ts";

export interface NodeOptions extends Credentials {
  /** The location of the store: a file, or the URL of a KV Connect service. */
  readonly kv: string;
  /** Puts of new keys are refused once the node has this many keys. */
  readonly keysMax: number;
  /** The weight and zone with which the node would join a cluster. */
  readonly joinAttributes: JoinAttributes;
  readonly allowOrigins: readonly string[];
  readonly legs: Legs | undefined;
  readonly zones?: ZoneLatency | undefined;
  /** The share of messages between nodes that are lost, 0 to 1. */
  readonly loss: number | undefined;
  /** True if faults may be injected through `/faults`. */
  readonly allowFaults: boolean;
  /** True if clients may list keys without the cluster's secret. */
  readonly listKeys: boolean;
  readonly seed: string | undefined;
  readonly restored?: string | undefined;
  /** Called when the node cannot continue; the process should end. */
  readonly onDefect: (error: unknown) => void;
}

/** The inputs that differ for each boot of the node within one process. */
interface BootInputs {
  readonly store: RecordStore;
  readonly setup: NodeSetup;
  readonly log: NodeLog;
  readonly warnings: (namesKeys: boolean) => readonly Warning[];
  readonly certificates: () => readonly CertificateInUse[];
  readonly onStranger: (url: string) => void;
  /** Called before the replica takes its first step. */
  readonly onService: (service: NodeService) => void;
}

export type { NodeLog };

export interface RunningNode {
  readonly service: NodeService;
  /** The address on which the node listens, such as `http://host:port`. */
  readonly url: string;
  /** Resolves when the node is ready for clients. */
  readonly settled: Promise<void>;
  useCredentials(credentials: Credentials): void;
  /** Makes `/ready` fail, and keeps serving for `ms`; see {@link Shutdown}. */
  drain(ms: number | undefined): Promise<void>;
  /** Keeps serving for a moment, until busy clients have heard of the stop. */
  announce(): Promise<void>;
  stop(pace: StopPace): Promise<void>;
}

/**
 * Starts a node, and resolves when it is listening. `beforeServing` runs only after the port has
 * been opened, so a start that cannot listen does not record itself on the disk. Throws
 * `StartError`.
 */
export async function startNode(
  options: NodeOptions,
  boot: BootInputs,
  beforeServing: () => Promise<void>,
): Promise<RunningNode> {
  const { store, setup: { self, remembered }, log, warnings, certificates, onStranger } = boot;
  const { host, port } = remembered.lastStart.address;
  const tokens = await loadTokens(store, options.secret);
  const service = new NodeService({
    ...options,
    initialConfig: remembered.initialConfig,
    membership: remembered.membership ?? undefined,
    self,
    store,
    tokens,
    warnings,
    contacts: { log, onStranger },
    gate: { stored: remembered.kvGate, isFounder: boot.setup.role === "founder", log },
    hasMoved: boot.setup.formerUrl !== null,
  });
  const onError = (error: unknown, requestId?: string) => {
    const fields = { event: "defect", ...requestId !== undefined && { requestId } } as const;
    log.error(`a request failed because of a defect: ${stackOf(error)}`, fields);
  };
  const rest = createRest(service, { ...options, host, onError, log, certificates });
  // Requests that arrive between the opening of the port and the start wait for those few
  // milliseconds.
  const started = Promise.withResolvers<void>();
  let answer = (request: Request) => started.promise.then(() => rest.fetch(request));
  const requests = new RunningRequests();
  const listening = await listen(
    { ...options, host, log },
    port,
    (request) => requests.count(answer(request)),
    onError,
  );
  await beforeServing().catch(async (error) => {
    service.stopAccepting();
    started.resolve();
    await listening.close();
    throw error;
  });
  const useCredentials = (credentials: Credentials) => {
    const { secret, secondSecret, ca, tls } = credentials;
    if (tls !== undefined) listening.use?.(tls);
    tokens.use([secret, secondSecret].filter((each) => each !== null));
    rest.accept(credentials);
    service.useCredentials(secret, ca);
  };
  useCredentials(options);
  await keepKeys(store, tokens, (message) => log.warn(message));
  boot.onService(service);
  const changes = new ChangeLog(service, log);
  const settled = service.start();
  answer = rest.fetch;
  started.resolve();
  const shutdown = new Shutdown({ service, rest, requests, listening, changes, log });
  const scheme = options.tls === undefined ? "http" : "https";
  return {
    service,
    url: `${scheme}://${urlHost(host)}:${listening.port.number}`,
    settled,
    useCredentials,
    drain: (ms) => shutdown.drain(ms),
    announce: () => shutdown.announce(),
    stop: (pace) => shutdown.stop(pace),
  };
}

function stackOf(error: unknown): string {
  return error instanceof Error ? error.stack ?? error.message : String(error);
}
