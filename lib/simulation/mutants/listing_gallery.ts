/** Mutants that make a listing of keys return the wrong keys. */
import type { SliceReply } from "../../dynamo/types/listing.ts";
import { valuesOf } from "../../dynamo/versions/versions.ts";
import { type FaultHook, stateless } from "../world/fault_hook.ts";
import type { Mutant } from "./mutant.ts";

/** The checker and the search that expose every mutant of this file. */
const SEARCH = { caughtBy: "listed-keys", seeds: 400, limits: { style: "aimed" } } as const;

function alterSlices(alter: (reply: SliceReply) => SliceReply): FaultHook {
  return stateless({
    event: (_world, _machine, event) =>
      event.kind === "reply" && event.reply.status === "slice"
        ? { ...event, reply: alter(event.reply) }
        : event,
  });
}

export const LISTING_MUTANTS: readonly Mutant[] = [
  {
    ...SEARCH,
    name: "listing-without-tombstones",
    about: "a replica leaves its deleted keys out of its part of a listing",
    story:
      "Another replica has missed the delete. Nothing contradicts its value, so the key is listed.",
    createHook: () =>
      alterSlices((reply) => ({
        ...reply,
        entries: reply.entries.filter(([, siblings]) => valuesOf(siblings).length > 0),
      })),
  },
  {
    ...SEARCH,
    name: "listing-past-short-answer",
    about: "a listing takes a replica's answer for the whole rest of the range",
    story: "The replica had stopped early. The cursor moves past keys that nobody has read.",
    createHook: () => alterSlices((reply) => ({ ...reply, end: null })),
  },
];
