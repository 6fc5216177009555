/** Tests the files of the releases that `files_long_test.ts` leaves out. */
import { FILE_TESTS } from "./file_checks.ts";

FILE_TESTS.declare("release");
