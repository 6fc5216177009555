/**
 * The list of all mutants, which show that the checkers and asserts detect bugs. Each mutant is a
 * mistake that a real system made or could make. Within a given number of seeds, a named checker
 * must report it or a named invariant must stop it. The tests use the mutants, and the time machine
 * can put one into a run.
 */
import { EXCUSE_MUTANTS } from "./excuse_gallery.ts";
import { INVARIANT_MUTANTS } from "./invariant_gallery.ts";
import { LISTING_MUTANTS } from "./listing_gallery.ts";
import { LOSS_MUTANTS } from "./loss_gallery.ts";
import { MEMBERSHIP_MUTANTS } from "./membership_gallery.ts";
import type { Mutant } from "./mutant.ts";
import { REPAIR_MUTANTS } from "./repair_gallery.ts";
import { REQUEST_MUTANTS } from "./request_gallery.ts";
import { RESTORE_MUTANTS } from "./restore_gallery.ts";
import { STEADY_MUTANTS } from "./steady_gallery.ts";
import { VERSION_MUTANTS } from "./version_gallery.ts";

export const MUTANTS: readonly Mutant[] = [
  ...VERSION_MUTANTS,
  ...REQUEST_MUTANTS,
  ...REPAIR_MUTANTS,
  ...MEMBERSHIP_MUTANTS,
  ...LOSS_MUTANTS,
  ...RESTORE_MUTANTS,
  ...LISTING_MUTANTS,
  ...EXCUSE_MUTANTS,
  ...STEADY_MUTANTS,
  ...INVARIANT_MUTANTS,
];

export function mutantNamed(name: string): Mutant | undefined {
  return MUTANTS.find((mutant) => mutant.name === name);
}
