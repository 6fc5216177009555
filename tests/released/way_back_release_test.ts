/** Tests the way back to the releases that `way_back_long_test.ts` leaves out. */
import { testWayBack } from "./way_back.ts";

testWayBack("release");
