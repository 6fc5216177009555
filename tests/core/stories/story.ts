/**
 * A *story* is the script of one golden transcript: a scenario and its requests.
 * `transcripts_test.ts` runs the stories.
 */
import type { ClientRequest } from "../../../lib/dynamo/types/client_messages.ts";
import type { Fault } from "../../../lib/faults/faults.ts";
import type { ScenarioInput } from "../../../lib/simulation/scenario/scenario.ts";

/**
 * One request of a story. It can use the context that an earlier request returned, by naming that
 * request.
 */
export interface StoryRequest {
  readonly atMs: number;
  readonly name: string;
  readonly node: string;
  readonly request: ClientRequest;
  readonly contextOf?: string;
}

export interface Story {
  readonly file: string;
  readonly about: string;
  readonly scenario: ScenarioInput;
  readonly faults?: readonly Fault[];
  readonly requests: readonly StoryRequest[];
  /** The time at which the transcript begins. Earlier events are left out. */
  readonly fromMs?: number;
  /** True if the transcript also shows how the nodes start. */
  readonly showsStart?: true;
  readonly untilMs: number;
}

const base64 = (text: string) => btoa(text);
export const put = (key: string, value: string): ClientRequest => ({
  method: "put",
  key,
  value: base64(value),
  contentType: "text/plain",
  context: null,
});
export const get = (key: string, r?: number): ClientRequest => ({
  method: "get",
  key,
  ...(r === undefined ? {} : { r }),
});
