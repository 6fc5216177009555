/** Entry of the time machine's worker. */
import { type TimelineScope, TimelineServer } from "../islands/simulate/timeline/server.ts";

new TimelineServer(self as unknown as TimelineScope);
