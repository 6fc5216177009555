/** Tests the experiments of the oldest and the newest release. */
import { testExperiments } from "./experiment_checks.ts";

testExperiments("long");
