/**
 * Finds the routes of the user's servers that never work. An assertion that waits for a route's
 * success, as in `if (status === 201)`, has then never run.
 */
import { shown } from "../exchanges/exchange_lines.ts";
import {
  type Exchange,
  type ExchangeLog,
  SERVER_ERROR,
  serverName,
} from "../exchanges/exchange_log.ts";
import { bodyOf } from "../exchanges/message_body.ts";
import type { Warnings } from "../warnings.ts";

interface Route {
  /** The name of the route's server, or null if that runs outside any process. */
  readonly server: string | null;
  /** The number of seeds in which the route was asked. */
  seeds: number;
  /** The number of seeds in which it has failed with a programming mistake. */
  mistakes: number;
  /** The number of seeds in which it has begun an answer with a status below 400. */
  begun: number;
  /** The number of seeds in which its running server has broken off such an answer. */
  breaks: number;
  /** The lowest status of the route's exchanges, by `statusOf`. */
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
  /\b(Reference|Assertion|Range)Error\b|\bTypeError(?!: (fetch failed|failed to fetch|terminated|error ))\b|\bERR_(ASSERTION|INVALID_(ARG|URL))|Cannot (read|set|destructure) prop|Cannot convert undefined|before initialization|to constant variable|is not (defined|iterable|a function|a constructor)/i;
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
        { server, seeds: 0, mistakes: 0, begun: 0, breaks: 0, lowestStatus: Infinity, cause: "" };
      this.routes.set(name, route);
      route.seeds++;
      for (const each of exchanges) {
        route.lowestStatus = Math.min(route.lowestStatus, statusOf(each));
      }
      if (route.lowestStatus < CLIENT_ERROR) continue;
      const begun = exchanges.filter(({ status }) => status !== null && status < CLIENT_ERROR);
      if (begun.length > 0) route.begun++;
      if (begun.some(isBrokenOff)) route.breaks++;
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
      const { server, seeds, mistakes, begun, breaks, lowestStatus } = route;
      if (lowestStatus < CLIENT_ERROR) continue;
      if (server !== null && failingServers.has(server)) continue;
      // Three kinds of routes may fail for a good reason: one that refuses what the test sends, one
      // of a mock outside a process, and one that was asked so seldom that a fault met each request.
      // They count only if a programming mistake keeps failing them.
      const hasRefused = lowestStatus < SERVER_ERROR;
      // A cut answer counts as a refusal, but not if the server breaks off most answers that begin.
      const isRefusing = hasRefused && breaks <= Math.max(1, begun / 2);
      const mayFail = isRefusing || server === null || seeds <= allSeeds / 2;
      if (mayFail && mistakes <= Math.max(1, seeds / 2)) continue;
      const limit = hasRefused ? CLIENT_ERROR : SERVER_ERROR;
      warnings.add(
        "failing-route",
        `The route ${name} was asked in ${seeds} of ${allSeeds} seeds, and never gave a whole ` +
          `answer with a status below ${limit}, so no check of its success has run` +
          failureOf(route),
        name,
      );
    }
  }
}

/**
 * Returns an exchange's status, or Infinity if it has no answer. An answer that was cut is no
 * success, but may be the usual end of an endless stream, so it counts as a refusal.
 */
function statusOf({ status, cut }: Exchange): number {
  return Math.max(status ?? Infinity, cut === undefined ? 0 : CLIENT_ERROR);
}

/** True if a running server has cut the answer. That is a usual end for an event stream. */
function isBrokenOff({ answer, cut }: Exchange): boolean {
  return cut?.by === "server" && !/^content-type: *text\/event-stream/im.test(answer);
}

function failureOf({ cause, breaks, lowestStatus }: Route): string {
  if (lowestStatus === Infinity) return ". It never answered at all";
  if (cause !== "") return `. It failed with: ${shown(cause, CAUSE_LENGTH_MAX)}`;
  return breaks > 0 ? ". Its server broke the answer off" : "";
}

/** Names an exchange's route. Segments with a digit are taken for ids, as in `/orders/:id`. */
function routeOf({ method, target, servingProcess }: Exchange): string {
  const path = target.replace(/^\w+:\/\/[^/]*|[?#].*/g, "").split("/")
    .map((segment) => /\d/.test(segment) ? ":id" : segment).join("/");
  return `${method} ${path}${servingProcess === undefined ? "" : ` of process ${servingProcess}`}`;
}

function causeOf(
  { status, answer, answeredAtUs, cut, servingProcess }: Exchange,
  log: ExchangeLog,
): string {
  const isError = status !== null && status >= SERVER_ERROR;
  if (!isError && cut === undefined) return "";
  const gapUs = (atUs: number): number => Math.abs(atUs - (cut?.atUs ?? answeredAtUs));
  const [nearest] = log.errors
    .filter(({ process, atUs }) => process === servingProcess && gapUs(atUs) <= LOGGED_WITHIN_US)
    .sort((a, b) => gapUs(a.atUs) - gapUs(b.atUs));
  return nearest?.text ?? (isError ? bodyOf(answer) : "");
}
