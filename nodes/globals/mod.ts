/**
 * `dynamo-simulator/globals`: inside a simulated run, timers, clocks, chance and the network belong to its seed.
 * Libraries take these functions when they load, so each is wrapped once, and decides at every call.
 */
import { ROUTER, type Router, routerOf } from "../../lib/client/ambient.ts";
import type { Surroundings } from "../../lib/own_code/surroundings.ts";
import { routeDenoErrors, routeProcessErrors } from "./background_errors.ts";
import { renewNamedImports } from "./builtins.ts";
import { routeChance } from "./chance.ts";
import { routeClocks } from "./clocks.ts";
import { beginReadings } from "./early_readings.ts";
import { followExitCode, restoreExitCode, withExitCodeOf } from "./exit_code.ts";
import { routeExits } from "./exits.ts";
import { routeFetch } from "./fetch.ts";
import { routeProcessEvents } from "./process_events.ts";
import { routeRealWork } from "./real_work/mod.ts";
import { callingRun, watchForRaces } from "./real_work/races.ts";
import { runs } from "./runs.ts";
import { routeSignals } from "./signals.ts";
import { routeSockets } from "./sockets/mod.ts";
import { routeTimers } from "./timers.ts";

/** Fake timers are wrapped too. All else is wrapped once, so that a user's mock of it stays. */
function refresh(): void {
  restoreExitCode();
  routeTimers();
  routeClocks();
  routeProcessErrors();
}

// The package has this module twice, for `import` and for `require`.
if (routerOf() === undefined) {
  const router: Router<Surroundings> = {
    current: callingRun,
    enter(run, act) {
      if (run === run.main) {
        beginReadings();
        watchForRaces(run);
      } else {
        followExitCode(run);
      }
      return withExitCodeOf(run, () => runs.run(run, act));
    },
    refresh,
  };
  Object.defineProperty(globalThis, ROUTER, { value: router, configurable: true });
  refresh();
  routeChance();
  routeRealWork();
  routeExits();
  routeSignals();
  routeProcessEvents();
  routeFetch();
  routeSockets();
  routeDenoErrors();
  renewNamedImports();
}
