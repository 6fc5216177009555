/** Tests the saved work of the releases that `work_long_test.ts` leaves out. */
import { WORK_TESTS } from "./work_checks.ts";

WORK_TESTS.declare("release");
