/** Work that takes real time. Virtual time waits for what is listed here, and all else is noticed as a race. */
import http from "node:http";
import { wrap } from "../routing.ts";
import { routeComputations } from "./computations.ts";
import { routeDenoFiles } from "./deno_files.ts";
import { routeNodeFiles } from "./node_files.ts";
import { callingRun } from "./races.ts";

export function routeRealWork(): void {
  routeComputations();
  routeNodeFiles();
  routeDenoFiles();
  // A handler that a timeout has overtaken may do nothing more than answer, on a closed socket.
  for (const name of ["writeHead", "end"]) {
    wrap(http.ServerResponse.prototype, name, {
      apply: (real, self, args) => (callingRun(), Reflect.apply(real, self, args)),
    });
  }
}
