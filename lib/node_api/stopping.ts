/** What a node that stops and the client library rely on. `nodes/process/shutdown.ts` has the steps. */

/** Each answer of a node that is about to stop has this header, so that clients turn to other nodes. */
export const STOPPING_HEADER = "x-dynamo-stopping";
/** With the default drain, a stop is over after this time. */
export const STOP_MS_MAX = 10_000;
/**
 * The client library closes a connection that has been idle for this long, and a node that stops waits
 * for that. Servers and firewalls drop idle connections too, and a write on a dropped one is indeterminate.
 */
export const CLIENT_IDLE_MS = 4_000;
