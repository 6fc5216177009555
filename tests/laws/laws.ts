/**
 * The list of all laws that drawn questions are checked against. A new law also needs a case in
 * `laws_test.ts`.
 */
import { doubling, microsecond } from "./change_laws.ts";
import type { Law } from "./law.ts";
import { agreesWithPbs, agreesWithReferenceStore } from "./model_laws.ts";
import { bytesOverLinks, refillTime, roundTrips } from "./network_laws.ts";
import { servedRecount, staleRecount } from "./recount_laws.ts";
import {
  disruptionsAreReported,
  emptyHasReason,
  kindsAddUp,
  ordered,
  quorumsOverlap,
  recoveryComesFirst,
} from "./row_laws.ts";
import { capacityLimit, littlesLaw, offeredLoad } from "./throughput_laws.ts";

export const LAWS = {
  ordered,
  kindsAddUp,
  emptyHasReason,
  disruptionsAreReported,
  quorumsOverlap,
  recoveryComesFirst,
  servedRecount,
  staleRecount,
  littlesLaw,
  offeredLoad,
  capacityLimit,
  roundTrips,
  bytesOverLinks,
  refillTime,
  microsecond,
  doubling,
  agreesWithPbs,
  agreesWithReferenceStore,
} satisfies Record<string, Law>;
