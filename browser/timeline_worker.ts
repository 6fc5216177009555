/** Entry of the time machine's worker. */
import { type TimelineScope, TimelineServer } from "../islands/time_machine/server.ts";

new TimelineServer(self as unknown as TimelineScope);
