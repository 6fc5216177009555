/**
 * Divides the free ports into *shares*, so that each parallel lane of tests that needs ports has
 * its own, even while other test runs use this machine.
 */
import { setTimeout as delay } from "node:timers/promises";
import { shareOfFreePorts } from "../nodes/system/ports.ts";

const SHARES = 8;
/**
 * A process claims share `i` by listening on this port plus `i`. These ports lie just below the
 * free ports.
 */
const FIRST_CLAIM_PORT = 11_992;
const RETRY_MS = 1_000;

interface PortShare extends Disposable {
  /** The environment variables that restrict a program to the ports of this share. */
  readonly env: Record<string, string>;
}

/**
 * Claims a free share of the ports, or returns null if all are taken. A claim also ends when its
 * process does.
 */
export function tryPortShare(firstClaimPort: number = FIRST_CLAIM_PORT): PortShare | null {
  for (let index = 0; index < SHARES; index++) {
    try {
      const claim = Deno.listen({ hostname: "127.0.0.1", port: firstClaimPort + index });
      return { env: shareOfFreePorts(index, SHARES), [Symbol.dispose]: () => claim.close() };
    } catch (error) {
      if (!(error instanceof Deno.errors.AddrInUse)) throw error;
    }
  }
  return null;
}

/**
 * Waits until a share of the ports is free, and claims it. Returns null once `isWanted` returns
 * false.
 */
export async function claimPortShare(isWanted: () => boolean): Promise<PortShare | null> {
  for (let attempts = 0; isWanted(); attempts++) {
    const share = tryPortShare();
    if (share !== null) return share;
    if (attempts === 0) {
      console.error("Other runs of the tests have all ports: waiting for one to end");
    }
    await delay(RETRY_MS);
  }
  return null;
}
