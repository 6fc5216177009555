/**
 * Wraps the functions that take real time, so that virtual time waits for them. Any other real work
 * races with virtual time, which `races.ts` detects.
 */
import http from "node:http";
import { wrap } from "../routing.ts";
import { routeComputations } from "./computations.ts";
import { routeDenoFiles } from "./deno_files.ts";
import { routeDenoKv } from "./deno_kv.ts";
import { routeDenoSchedules } from "./deno_schedules.ts";
import { routeNodeFiles } from "./node_files.ts";
import { callingSandbox } from "./races.ts";

export function routeRealWork(): void {
  routeComputations();
  routeNodeFiles();
  routeDenoFiles();
  routeDenoKv();
  routeDenoSchedules();
  // A handler that a timeout has overtaken may make no other wrapped call than to respond on its
  // closed socket. So responding checks for a race too.
  for (const name of ["writeHead", "end"]) {
    wrap(http.ServerResponse.prototype, name, {
      apply(real, self, args) {
        callingSandbox();
        return Reflect.apply(real, self, args);
      },
    });
  }
}
