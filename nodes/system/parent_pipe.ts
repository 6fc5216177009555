/**
 * The standard input of a node that runs with `--child`. Only the parent holds the other end, so the
 * pipe closes when the parent closes it or ends. The node then stops.
 *
 * On a system without SIGSTOP, the parent also pauses the node through the pipe. The node blocks its
 * only thread in a read: its connections stay open, but no request is answered and no timer runs.
 */

/** The parent's orders, of one byte each. */
export const ORDERS = { pause: 0x70, resume: 0x72 } as const;
/** The node's last line on standard output before it pauses. */
export const PAUSED_LINE = '{"paused":true}';

/** Obeys the parent's orders. Resolves when the pipe closes. */
export async function obeyParent(): Promise<void> {
  const order = new Uint8Array(1);
  try {
    while (await Deno.stdin.read(order) !== null) {
      if (order[0] !== ORDERS.pause) continue;
      Deno.stdout.writeSync(new TextEncoder().encode(`${PAUSED_LINE}\n`));
      if (Deno.stdin.readSync(order) === null) return;
    }
  } catch {
    // A broken pipe is closed too.
  }
}
