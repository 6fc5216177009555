/** Tests the experiments of the releases that `experiments_long_test.ts` leaves out. */
import { testExperiments } from "./experiment_checks.ts";

testExperiments("release");
