/**
 * Parsers of the values of flags, for `node` and all other commands. Each throws an error that says
 * what is allowed; the caller adds the flag and the given text.
 */
import { InvalidArgumentError, Option } from "commander";
import { type ClusterSetting, flagOf } from "../../lib/config/cluster_settings.ts";
import { withoutUnit } from "../../lib/random/duration.ts";
import { parseLegs, SpecError } from "../../lib/random/latency.ts";
import { wholeNumberIn } from "../../lib/whole_numbers.ts";
import type { ZoneSpecs } from "../../lib/random/zone_latency.ts";
import { Fields } from "../../lib/config/fields.ts";
import { readZones } from "../../lib/config/zones.ts";

/** Returns a parser for a flag whose value is a whole number from `min` to `max`. */
export function integer(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = wholeNumberIn(text.replace(/^\+/, ""), min, max);
    if (value !== undefined) return value;
    throw new InvalidArgumentError(`It must be a whole number from ${min} to ${max}.`);
  };
}

/** Returns a parser for a flag whose value is any number from `min` to `max`. */
export function decimal(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = text.trim() === "" ? NaN : Number(text);
    if (value >= min && value <= max) return value;
    throw new InvalidArgumentError(`It must be a number from ${min} to ${max}.`);
  };
}

/** Wraps a parser of milliseconds, so that it also accepts a time with a unit, such as `2s`. */
export function timed(parse: (text: string) => number): (text: string) => number {
  return (text) => {
    try {
      return parse(withoutUnit(text));
    } catch (error) {
      (error as Error).message += " The unit is ms, unless you give one, as in 5s.";
      throw error;
    }
  };
}

/** Checks a latency spec, so that a mistake is found before anything starts. */
export function latencySpec(text: string): string {
  try {
    parseLegs(text);
    return text;
  } catch (error) {
    if (error instanceof SpecError) throw new InvalidArgumentError(error.message);
    throw error;
  }
}

export function zoneSpecs(text: string): ZoneSpecs {
  try {
    return readZones(new Fields("", { zones: JSON.parse(text) })) as ZoneSpecs;
  } catch (error) {
    throw new InvalidArgumentError((error as Error).message);
  }
}

export function httpUrl(text: string): string {
  if (["http:", "https:"].includes(URL.parse(text)?.protocol ?? "")) return text;
  throw new InvalidArgumentError("It must be a URL such as http://127.0.0.1:9101.");
}

export function origin(text: string): string {
  return new URL(httpUrl(text)).origin;
}

export const usual = (value: string | number | boolean): string => `(default: ${value})`;

/** Returns the flag for a cluster setting, with the setting's description and default as help. */
export function settingOption(
  { name, about, unit, input, default: value, otherwise }: ClusterSetting,
): Option {
  const flag = flagOf(name);
  const text = `${about} ${usual(value ?? otherwise ?? "none")}`;
  switch (input.kind) {
    case "flag":
      return new Option(`${flag} [yes]`, text).choices(["true", "false"]).preset("true");
    case "number": {
      const parse = (input.isWhole ? integer : decimal)(input.least, input.most);
      return new Option(`${flag} <${unit ?? "count"}>`, text)
        .argParser(unit === "ms" ? timed(parse) : parse);
    }
    default:
      return new Option(`${flag} <choice>`, text).choices("options" in input ? input.options : []);
  }
}
