/** Parses JSON that people write by hand. An error says where the text stops being JSON. */
import { ScenarioError } from "../../config/fields.ts";
import { jsonEndsAt, placeOf } from "./json_place.ts";

const EXCERPT_CHARACTERS = 30;

/**
 * Parses JSON. Throws a {@link ScenarioError} that calls the text `what`, and gives the line and
 * column of the error.
 */
export function parseJsonText(text: string, what: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw notJson(text, what);
  }
}

function notJson(text: string, what: string): ScenarioError {
  const at = jsonEndsAt(text);
  const place = placeOf(text, at);
  if (at === text.length) {
    const last = text.trimEnd().slice(-EXCERPT_CHARACTERS);
    return new ScenarioError(what, `JSON, but it is incomplete at ${place}`, last);
  }
  const rest = text.slice(at, at + EXCERPT_CHARACTERS).split("\n")[0];
  return new ScenarioError(what, `JSON, but it is invalid at ${place}`, rest);
}
