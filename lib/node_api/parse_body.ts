/** Validates a request's body against its schema, and turns the first error into a sentence. */
import type { z } from "zod";
import { ConfigError } from "../dynamo/types/config.ts";
import { startOfJson } from "../text/json_text.ts";
import { type SchemaName, SCHEMAS, type Shape } from "./schemas.ts";

const SHOWN_CHARACTERS = 100;

/**
 * Returns the validated body. Throws a {@link ConfigError} that names the invalid field, what is
 * allowed, and the given value.
 */
export function parseBody<Name extends SchemaName>(name: Name, given: unknown): Shape<Name> {
  const { data, error } = SCHEMAS[name].safeParse(given, { reportInput: true });
  if (error !== undefined) throw new ConfigError(explain(error.issues));
  return data as Shape<Name>;
}

function explain(issues: readonly z.core.$ZodIssue[]): string {
  // Report an unknown field first: a misspelt field also shows up as a missing one.
  const issue = issues.find(({ code }) => code === "unrecognized_keys") ??
    issues[0] as z.core.$ZodIssue;
  const { path, message, input } = issue;
  const field = path.join(".").replace(/\.(\d+)/g, "[$1]") || "the request";
  if (issue.code === "invalid_union") {
    // The only union in a request is plan or commit. `planId` tells which one was meant.
    const [asPlan = [], asCommit = []] = issue.errors;
    return explain(Object.hasOwn(Object(input), "planId") ? asCommit : asPlan);
  }
  if (issue.code === "unrecognized_keys") {
    return `unknown field '${issue.keys[0]?.slice(0, 60)}' in ${field}: ${message}`;
  }
  // A rule that spans several fields has a complete sentence as its message.
  if (issue.code === "custom" && path.length === 0) return message;
  const value = (startOfJson(input, SHOWN_CHARACTERS) ?? "missing").slice(0, SHOWN_CHARACTERS);
  return `${field} must be ${message}: current value is ${value}`;
}
