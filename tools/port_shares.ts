/** Gives each lane of tests free ports of its own, also beside other runs on this machine. */
import { setTimeout as delay } from "node:timers/promises";
import { shareOfFreePorts } from "../nodes/system/ports.ts";

const SHARES = 8;
/** A share belongs to the process that listens on its port here, just below the free ports. */
const FIRST_CLAIM_PORT = 11_992;
const LOOK_AGAIN_MS = 1_000;

interface PortShare extends Disposable {
  /** For the programs that take ports from it. */
  readonly env: Record<string, string>;
}

/** Null if other lanes have all shares. The system ends a claim with its process. */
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

/** Waits for a share; null once it is no longer wanted. */
export async function claimPortShare(isWanted: () => boolean): Promise<PortShare | null> {
  for (let looks = 0; isWanted(); looks++) {
    const share = tryPortShare();
    if (share !== null) return share;
    if (looks === 0) {
      console.error("Other runs of the tests have all ports: waiting for one to end");
    }
    await delay(LOOK_AGAIN_MS);
  }
  return null;
}
