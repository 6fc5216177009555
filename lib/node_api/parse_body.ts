/** Validates the body of a request with its schema, and words the refusal. */
import type { z } from "zod";
import { ConfigError } from "../dynamo/types/config.ts";
import { startOfJson } from "../text/json_text.ts";
import { type SchemaName, SCHEMAS, type Shape } from "./schemas.ts";

const SHOWN_CHARACTERS = 100;

/** Throws {@link ConfigError} that names the field, what is allowed, and the given value. */
export function parseBody<Name extends SchemaName>(name: Name, given: unknown): Shape<Name> {
  const { data, error } = SCHEMAS[name].safeParse(given, { reportInput: true });
  if (error !== undefined) throw new ConfigError(explain(error.issues));
  return data as Shape<Name>;
}

function explain(issues: readonly z.core.$ZodIssue[]): string {
  // A misspelt field also makes the right one missing, so it is reported first.
  const issue = issues.find(({ code }) => code === "unrecognized_keys") ??
    issues[0] as z.core.$ZodIssue;
  const { path, message, input } = issue;
  const field = path.join(".").replace(/\.(\d+)/g, "[$1]") || "the request";
  if (issue.code === "invalid_union") {
    // The only alternatives in a request are a plan and a commit.
    const [asPlan = [], asCommit = []] = issue.errors;
    return explain(Object.hasOwn(Object(input), "planId") ? asCommit : asPlan);
  }
  if (issue.code === "unrecognized_keys") {
    return `unknown field '${issue.keys[0]?.slice(0, 60)}' in ${field}: ${message}`;
  }
  // A rule about several fields has a whole sentence.
  if (issue.code === "custom" && path.length === 0) return message;
  const value = (startOfJson(input, SHOWN_CHARACTERS) ?? "missing").slice(0, SHOWN_CHARACTERS);
  return `${field} must be ${message}: current value is ${value}`;
}
