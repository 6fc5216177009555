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
  hasServed: boolean;
  /** The first error or body with which the route has failed, or "" if none is known. */
  cause: string;
}

/**
 * Matches the error of a programming mistake, which a mock that is meant to fail does not have.
 * Fastify answers with an error's message and not its name, so the usual messages count too.
 */
const MISTAKE =
  /\b(Type|Reference|Range|Syntax|Assertion)Error\b|Cannot (read|set) prop|is not (defined|a function)/;
/** How long before or after an answer its error may be logged, in µs. Express logs afterwards. */
const LOGGED_WITHIN_US = 100;

export class Routes {
  private readonly routes = new Map<string, Route>();

  add(log: ExchangeLog): void {
    for (const [name, exchanges] of Map.groupBy(log.exchanges, routeOf)) {
      const { servingProcess, address } = exchanges[0] as Exchange;
      const server = servingProcess === undefined ? null : serverName(servingProcess, address);
      const route = this.routes.get(name) ?? { server, seeds: 0, hasServed: false, cause: "" };
      this.routes.set(name, route);
      route.seeds++;
      route.hasServed ||= exchanges.some(({ status }) => status !== null && status < SERVER_ERROR);
      if (route.hasServed) continue;
      for (const exchange of exchanges) route.cause ||= causeOf(exchange, log);
    }
  }

  /** `failingServers` names the servers that have one warning for all their routes. */
  warn(warnings: Warnings, allSeeds: number, failingServers: ReadonlySet<string>): void {
    // A single seed is usually the replay of a failure, in which faults may keep a route from working.
    if (allSeeds === 1) return;
    for (const [name, { server, seeds, hasServed, cause }] of this.routes) {
      if (hasServed || seeds <= allSeeds / 2) continue;
      // A server outside a process may be a mock that is meant to fail.
      if (server === null ? !MISTAKE.test(cause) : failingServers.has(server)) continue;
      warnings.add(
        "failing-route",
        `The route ${name} was asked in ${seeds} of ${allSeeds} seeds, and never answered with a ` +
          "status below 500, so no check of its success has run" +
          (cause === "" ? "" : `. It failed with: ${shown(cause)}`),
        name,
      );
    }
  }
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
  if (status === null) return "";
  const logged = log.errors.find(({ process, atUs }) =>
    process === servingProcess && Math.abs(atUs - answeredAtUs) <= LOGGED_WITHIN_US
  );
  return logged?.text ?? bodyOf(answer);
}
