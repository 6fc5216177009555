/** The entry point of the time machine's worker. */
import { TimelineServer } from "../islands/time_machine/server.ts";
import { serve } from "../lib/worker_calls.ts";

serve(new TimelineServer());
