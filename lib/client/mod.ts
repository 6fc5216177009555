/**
 * The entry point of `dynamo-simulator/client`. Every export here is public API and must keep
 * working. Node.js and Deno get the same names from `nodes/client/mod.ts`, whose client uses
 * `node:http` instead of `fetch`.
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
