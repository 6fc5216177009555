/** The network of a run: its servers and connections are in memory, and real ones are reported. */
import { routeClients } from "./clients.ts";
import { watchOtherSockets } from "./real_sockets.ts";
import { routeServers } from "./servers.ts";
import { routeUndici } from "./undici.ts";

export function routeSockets(): void {
  routeClients();
  routeServers();
  routeUndici();
  watchOtherSockets();
}
