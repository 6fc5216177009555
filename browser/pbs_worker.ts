/** The entry point of the worker that draws plots and runs simulations for the PBS page. */
import { PBS_SERVICES } from "../islands/pbs/pbs_services.ts";
import { serve } from "../lib/worker_calls.ts";

serve(PBS_SERVICES);
