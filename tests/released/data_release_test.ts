/** Tests the data of the releases that `data_long_test.ts` leaves out. */
import { testData } from "./data_checks.ts";

testData("release");
