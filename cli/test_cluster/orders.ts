/**
 * What a test's process and its launcher send each other, as lines of JSON. The launcher gets the
 * cluster's options as its argument, and the end of its standard input is the order to stop.
 */

/** The number of the reply that ends the start. Orders are numbered from 1. */
export const START = 0;

export interface Order {
  readonly number: number;
  readonly action: "kill" | "restart";
  readonly id: string;
}

export interface Reply {
  readonly number: number;
  readonly urls?: string[];
  readonly error?: string;
}
