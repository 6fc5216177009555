/**
 * `dynamo-simulator/globals`: inside a simulated run, timers, clocks, randomness and the network
 * are simulated, and the run's seed determines them.
 *
 * Libraries keep references to these functions from the time they load, so the functions cannot be
 * swapped for each run. Each is wrapped once, and the wrapper decides at every call. A call from a
 * *sandbox* (the user's function or one of its processes) is simulated. Any other call goes to the
 * real function.
 */
import "../system/require_runtime.ts";
import { ROUTER, type Router, routerOf } from "../../lib/client/ambient.ts";
import type { Sandbox } from "../../lib/own_code/sandbox.ts";
import { routeDenoErrors, routeProcessErrors } from "./background_errors.ts";
import { renewNamedImports } from "./builtins.ts";
import { routeRandomness } from "./randomness.ts";
import { routeClocks, routeOtherClocks } from "./clocks.ts";
import { beginDate, keepDateVirtual, overrideDate } from "./date_mocks.ts";
import { routeDateFormats } from "./dates.ts";
import { beginReadings } from "./early_readings.ts";
import { followExitCode, restoreExitCode, withExitCodeOf } from "./exit_code.ts";
import { routeExits } from "./exits.ts";
import { routeFetch } from "./fetch.ts";
import { routeProcessEvents } from "./process_events.ts";
import { routeRealWork } from "./real_work/mod.ts";
import { callingSandbox, watchForRaces } from "./real_work/races.ts";
import { sandboxContext } from "./sandbox_context.ts";
import { routeSignals } from "./signals.ts";
import { routeSockets } from "./sockets/mod.ts";
import { routeTimers } from "./timers.ts";

/**
 * Runs before each turn, and wraps timers and clocks again, in case a test has installed fake ones.
 * Most other functions are wrapped only once, so that a user's mock of them stays in effect.
 */
function refresh(): void {
  restoreExitCode();
  routeTimers();
  routeClocks();
  keepDateVirtual();
  routeProcessErrors();
}

// Install only once: the package has two copies of this module, for `import` and for `require`.
if (routerOf() === undefined) {
  const router: Router<Sandbox> = {
    current: callingSandbox,
    enter(sandbox, callback) {
      if (sandbox === sandbox.main) {
        beginDate(sandbox);
        beginReadings();
        watchForRaces(sandbox);
      } else {
        followExitCode(sandbox);
      }
      return withExitCodeOf(sandbox, () => sandboxContext.run(sandbox, callback));
    },
    refresh,
  };
  Object.defineProperty(globalThis, ROUTER, { value: router, configurable: true });
  overrideDate();
  refresh();
  routeOtherClocks();
  routeDateFormats();
  routeRandomness();
  routeRealWork();
  routeExits();
  routeSignals();
  routeProcessEvents();
  routeFetch();
  routeSockets();
  routeDenoErrors();
  renewNamedImports();
}
