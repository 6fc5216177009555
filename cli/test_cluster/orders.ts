/**
 * The messages between a test's process and its launcher, which are lines of JSON. The launcher
 * gets the cluster's options as its argument, and stops when its standard input closes.
 */

/**
 * The number of the launcher's first reply, which reports that the cluster has started. Later
 * orders and their replies are numbered from 1.
 */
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
