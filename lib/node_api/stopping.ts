/**
 * The constants of a graceful stop that nodes and clients share. See `nodes/process/shutdown.ts`.
 */

/**
 * A node that is about to stop adds this header to its answers, so that clients switch to others.
 */
export const STOPPING_HEADER = "x-dynamo-stopping";
/** The longest time that a node takes to stop, with the default drain time. */
export const STOP_MS_MAX = 10_000;
/**
 * The client library closes a connection after this idle time, and a stopping node waits for that.
 * Servers and firewalls also drop idle connections, and a write on a dropped one is indeterminate.
 */
export const CLIENT_IDLE_MS = 4_000;
