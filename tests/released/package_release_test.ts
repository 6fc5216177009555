/** Tests the exports and types of the releases that `package_long_test.ts` leaves out. */
import { testExports } from "./package_checks.ts";

testExports("release");
