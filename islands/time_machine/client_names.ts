/** The names that pages show for the clients of a run. */
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";

/**
 * The name of the front page's scenario. It identifies that scenario in files and links, so its
 * shoppers keep their names.
 */
export const CART_SCENARIO = "one cart and two shoppers";
export const CART = "cart";
export const SHOPPERS = ["Ann", "Bob"] as const;

export function shoppersOf({ name }: Scenario): readonly string[] {
  return name === CART_SCENARIO ? SHOPPERS : [];
}

export function clientName(scenario: Scenario, client: number): string {
  return shoppersOf(scenario)[client] ?? `Client ${client + 1}`;
}
