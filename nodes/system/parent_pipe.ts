/**
 * The standard input of a node that runs with `--child`. Only the parent holds the other end, so
 * the pipe closes when the parent closes it or exits. The node then stops.
 *
 * On a system without SIGSTOP, the parent also pauses the node through the pipe. The node blocks
 * its only thread in a read: its connections stay open, but no request is answered and no timer
 * runs.
 */

/** The one-byte commands that the parent writes to the node's standard input. */
export const ORDERS = { pause: 0x70, resume: 0x72 } as const;
/** The line that a node prints on standard output just before it pauses, to confirm the pause. */
export const PAUSED_LINE = '{"paused":true}';

/** Carries out the parent's pause and resume commands. Resolves when the pipe closes. */
export async function obeyParent(): Promise<void> {
  const order = new Uint8Array(1);
  try {
    while (await Deno.stdin.read(order) !== null) {
      if (order[0] !== ORDERS.pause) continue;
      Deno.stdout.writeSync(new TextEncoder().encode(`${PAUSED_LINE}\n`));
      if (Deno.stdin.readSync(order) === null) return;
    }
  } catch {
    // A broken pipe is treated like a closed one.
  }
}
