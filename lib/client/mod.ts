/**
 * `dynamo-simulator/client`: the client of the store. Everything that is exported here is a promise to
 * users. Node.js and Deno get the same with connections of its own, from `nodes/client/mod.ts`.
 */
export { DynamoClient } from "./client.ts";
export type {
  ClientOptions,
  ContextToken,
  DeleteOptions,
  DeleteResult,
  GetOptions,
  GetResult,
  KeysError,
  KeysOptions,
  NewValue,
  PutOptions,
  PutResult,
  RangeLost,
  RequestError,
  Resolver,
  ResolvingClient,
  RingSpan,
  Sibling,
  StoredValue,
  Value,
} from "./client.ts";
export { orThrow } from "./or_throw.ts";
export type { OutcomeError } from "./or_throw.ts";
export { CounterWriter, resolveCounter, resolveSet, SetWriter } from "./writers.ts";
export type { ReadResult, WriterOptions } from "./writers.ts";
