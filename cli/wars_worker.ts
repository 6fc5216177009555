/** The worker that `deno task pbs` starts on each core: see `lib/wars/pool.ts`. */
import { WarsWorker } from "../lib/wars/pool.ts";
import { serve } from "../lib/worker_calls.ts";

serve(new WarsWorker());
