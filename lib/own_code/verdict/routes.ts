/**
 * Finds the routes of the user's servers that never work. An assertion that waits for a route's
 * success, as in `if (status === 201)`, has then never run.
 */
import { shown } from "../exchanges/exchange_lines.ts";
import {
  bodyOf,
  type Exchange,
  type ExchangeLog,
  SERVER_ERROR,
  serverName,
} from "../exchanges/exchange_log.ts";
import type { Warnings } from "../warnings.ts";

interface Route {
  /** The name of the route's server, or null if that runs outside any process. */
  readonly server: string | null;
  /** The number of seeds in which the route was asked. */
  seeds: number;
  /** The number of seeds in which it has failed with a programming mistake. */
  mistakes: number;
  /** The lowest status that the route has answered with, or Infinity if it has never answered. */
  lowestStatus: number;
  /** An error or a body with which the route has failed, or "" if none is known. */
  cause: string;
}

const CLIENT_ERROR = 400;
/**
 * Matches the error of a programming mistake, which neither a fault nor a mock causes. A failed
 * `fetch` is a `TypeError` too, and is left out. Fastify answers with an error's message and not its
 * name, so the usual messages count as well.
 */
const MISTAKE =
  /\b(Reference|Assertion)Error\b|\bTypeError: (?!fetch failed|terminated|error )|Cannot (read|set) prop|is not (defined|a function)/i;
/** How long before or after an answer its error may be logged, in µs. Express logs afterwards. */
const LOGGED_WITHIN_US = 100;
const CAUSE_LENGTH_MAX = 200;

export class Routes {
  private readonly routes = new Map<string, Route>();

  add(log: ExchangeLog): void {
    for (const [name, exchanges] of Map.groupBy(log.exchanges, routeOf)) {
      const { servingProcess, address } = exchanges[0] as Exchange;
      const server = servingProcess === undefined ? null : serverName(servingProcess, address);
      const route = this.routes.get(name) ??
        { server, seeds: 0, mistakes: 0, lowestStatus: Infinity, cause: "" };
      this.routes.set(name, route);
      route.seeds++;
      for (const { status } of exchanges) {
        route.lowestStatus = Math.min(route.lowestStatus, status ?? Infinity);
      }
      if (route.lowestStatus < CLIENT_ERROR) continue;
      const causes = exchanges.map((each) => causeOf(each, log));
      const mistake = causes.find((cause) => MISTAKE.test(cause));
      if (mistake !== undefined) route.mistakes++;
      route.cause = mistake ?? (route.cause || (causes.find((cause) => cause !== "") ?? ""));
    }
  }

  /** Returns a sentence on how one of the server's routes has failed, or "" if that is unknown. */
  failureAt(server: string): string {
    const route = [...this.routes.values()].find((each) => each.server === server && each.cause);
    return route === undefined ? "" : failureOf(route);
  }

  /** `failingServers` names the servers that have one warning for all their routes. */
  warn(warnings: Warnings, allSeeds: number, failingServers: ReadonlySet<string>): void {
    // A single seed is usually the replay of a failure, in which faults may keep a route from working.
    if (allSeeds === 1) return;
    for (const [name, route] of this.routes) {
      const { server, seeds, mistakes, lowestStatus } = route;
      if (lowestStatus < CLIENT_ERROR || seeds <= allSeeds / 2) continue;
      if (server !== null && failingServers.has(server)) continue;
      // Two routes may be meant not to succeed: one that refuses what the test sends, and one of a
      // mock outside a process. They count only if a programming mistake keeps failing them.
      const hasRefused = lowestStatus < SERVER_ERROR;
      if ((hasRefused || server === null) && mistakes <= allSeeds / 2) continue;
      warnings.add(
        "failing-route",
        `The route ${name} was asked in ${seeds} of ${allSeeds} seeds, and never answered with a ` +
          `status below ${hasRefused ? CLIENT_ERROR : SERVER_ERROR}, so no check of its success ` +
          `has run${failureOf(route)}`,
        name,
      );
    }
  }
}

function failureOf({ cause, lowestStatus }: Route): string {
  if (lowestStatus === Infinity) return ". It never answered at all";
  return cause === "" ? "" : `. It failed with: ${shown(cause, CAUSE_LENGTH_MAX)}`;
}

/** Names an exchange's route. Segments with a digit are taken for ids, as in `/orders/:id`. */
function routeOf({ method, target, servingProcess }: Exchange): string {
  const path = target.replace(/^\w+:\/\/[^/]*|[?#].*/g, "").split("/")
    .map((segment) => /\d/.test(segment) ? ":id" : segment).join("/");
  return `${method} ${path}${servingProcess === undefined ? "" : ` of process ${servingProcess}`}`;
}

function causeOf(
  { status, answer, answeredAtUs, servingProcess }: Exchange,
  log: ExchangeLog,
): string {
  if (status === null || status < SERVER_ERROR) return "";
  const logged = log.errors.find(({ process, atUs }) =>
    process === servingProcess && Math.abs(atUs - answeredAtUs) <= LOGGED_WITHIN_US
  );
  return logged?.text ?? bodyOf(answer);
}
