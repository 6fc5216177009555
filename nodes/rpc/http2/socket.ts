/** Opens a TCP connection, with or without TLS, and with Nagle's algorithm turned off. */
import { once } from "node:events";
import { connect, isIP, type Socket } from "node:net";
import { explainTlsError } from "../../system/certificate_dates.ts";
import { addressesOf, needsLookup, notFound } from "../../system/host_lookup.ts";
import { isOfUnknownIssuer, systemRoots, usualRoots } from "../../system/trust.ts";
import { TLS_FAILED } from "../peer_caller.ts";
import type { Steps } from "./steps.ts";

/** The error for a server whose certificate is not trusted, or that does not speak TLS. */
export class TlsError extends Error {
  override name = "TlsError";
}

/** Returns the certificates to trust in one attempt, or undefined for Deno's default roots. */
type Trusted = (tls: typeof import("node:tls")) => string[] | undefined;

/** How long one address is tried alone before the host's next one is tried too (RFC 8305). */
const HEAD_START_MS = 250;

/** One IP address of a server, with what is needed to connect to it. */
interface Target {
  readonly hostname: string;
  readonly address: string;
  readonly port: number;
  readonly steps: Steps;
  readonly signal: AbortSignal;
}

/**
 * Connects to `http://host:port`, or with TLS to `https://host:port`. `ca` has PEM certificates to
 * trust in addition to the system's. Aborting `signal` closes the connection, or ends the attempt.
 */
export async function openSocket(
  url: URL,
  ca: string | undefined,
  signal: AbortSignal,
  steps: Steps,
): Promise<Socket> {
  const hostname = url.hostname.replace(/^\[(.*)\]$/, "$1");
  const hasTls = url.protocol === "https:";
  const port = +url.port || (hasTls ? 443 : 80);
  const found = needsLookup(hostname) ? await addressesOf(hostname) : [{ address: hostname }];
  steps.begin("TCP connect");
  return await openFirst(found.map(({ address }) => address), signal, (address, signal) => {
    const target = { hostname, address, port, steps, signal };
    return hasTls ? openTrusted(target, ca) : openPlain(target);
  });
}

/**
 * Tries the addresses with staggered starts, and returns the first connection that opens. A slow
 * address keeps being tried, because the next one may not work at all.
 */
async function openFirst(
  [first = "", ...rest]: readonly string[],
  signal: AbortSignal,
  open: (address: string, signal: AbortSignal) => Promise<Socket>,
): Promise<Socket> {
  signal.throwIfAborted();
  if (rest.length === 0) return await open(first, signal);
  const one = new AbortController();
  const others = new AbortController();
  closeOn(signal, () => [one, others].forEach((each) => each.abort()));
  const opening = open(first, one.signal);
  const later = new Promise((resolve) => {
    const timer = setTimeout(resolve, HEAD_START_MS);
    opening.catch(resolve).finally(() => clearTimeout(timer));
  });
  const { socket, loser } = await Promise.any([
    opening.then((socket) => ({ socket, loser: others })),
    later.then(() => openFirst(rest, others.signal, open))
      .then((socket) => ({ socket, loser: one })),
  ]).catch(({ errors }: AggregateError) => {
    throw errors.find((error) => error instanceof TlsError) ?? errors[0];
  });
  loser.abort();
  return socket;
}

async function openPlain({ hostname, address, port, signal }: Target): Promise<Socket> {
  const socket = connect({ host: address, port, noDelay: true });
  closeOn(signal, () => socket.destroy());
  await once(socket, "connect", { signal }).catch((error) => {
    throw error.syscall === "getaddrinfo" ? notFound(hostname) : error;
  });
  return socket;
}

async function openTrusted(target: Target, ca: string | undefined): Promise<Socket> {
  // `node:tls` uses `ca` instead of the system's roots. Try `ca` alone first, because parsing all
  // roots raises a connection's CPU time from 3 ms to 32 ms.
  const choices: Trusted[] = ca
    ? [() => [ca], (tls) => [...usualRoots(tls), ...systemRoots(tls), ca]]
    : [() => undefined];
  // The system's roots get a separate attempt, since the default ones, with DENO_CERT, cannot be
  // listed and merged with them.
  const system = ca ? [] : systemRoots(await import("node:tls"));
  if (system.length > 0) choices.push(() => system);
  let refusal = new Error();
  for (const trusted of choices) {
    try {
      return await openTls(target, trusted);
    } catch (error) {
      if (!(error instanceof TlsError)) throw error;
      if (!refusal.message || isOfUnknownIssuer(refusal.message)) refusal = error.cause as Error;
    }
  }
  const { hostname, port, signal } = target;
  throw new TlsError(TLS_FAILED + await explainTlsError(refusal, hostname, port, signal));
}

/**
 * Connects with `node:tls`. `Deno.startTls` would refuse a self-signed certificate that is a CA.
 */
async function openTls(
  { hostname, address, port, steps, signal }: Target,
  trusted: Trusted,
): Promise<Socket> {
  const tls = await import("node:tls");
  const servername = isIP(hostname) === 0 ? hostname : undefined;
  const ca = trusted(tls);
  const socket = tls.connect({ host: address, port, ca, servername, ALPNProtocols: ["h2"] });
  socket.once("connect", () => steps.begin("TLS handshake"));
  const closed = new Promise<void>((resolve, reject) =>
    socket.on("error", reject).on("close", () => resolve())
  );
  closeOn(signal, () => socket.destroy());
  const checked = new Promise((resolve) => socket.once("secureConnect", resolve));
  await Promise.race([checked, closed]).catch((error) => {
    socket.destroy();
    // System error codes, such as ECONNRESET or EAI_AGAIN, mean a network failure, not one of TLS.
    const isOfNetwork = "syscall" in error || /^E(?!RR_|PROTO)[A-Z]+$/.test(error.code);
    throw isOfNetwork ? error : new TlsError(error.message, { cause: error });
  });
  return socket.setNoDelay(true);
}

/** Calls `close` when the signal aborts. If it has already aborted, closes at once and throws. */
function closeOn(signal: AbortSignal, close: () => void): void {
  if (signal.aborted) close();
  signal.throwIfAborted();
  signal.addEventListener("abort", close);
}
