/** Tests the saved work of the oldest and the newest release. */
import { WORK_TESTS } from "./work_checks.ts";

WORK_TESTS.declare("long");
