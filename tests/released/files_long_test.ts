/** Tests the files of the oldest and the newest release. */
import { FILE_TESTS } from "./file_checks.ts";

FILE_TESTS.declare("long");
