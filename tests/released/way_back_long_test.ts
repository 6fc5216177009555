/** Tests the way back to 0.3.0 and to the newest release. */
import { testWayBack } from "./way_back.ts";

testWayBack("long");
