/** `dynamo-simulator/client` in Node.js and Deno. Its types are those of `lib/client/mod.ts`. */
import "../system/require_runtime.ts";
import { BUILT_IN } from "../../lib/client/ambient.ts";
import { TIMING } from "../../lib/client/deadline.ts";
import { type ClientOptions, DynamoClient as PortableClient } from "../../lib/client/mod.ts";
import { directTransport } from "./direct_fetch.ts";

export {
  CounterWriter,
  orThrow,
  resolveCounter,
  resolveSet,
  SetWriter,
} from "../../lib/client/mod.ts";

export class DynamoClient extends PortableClient {
  /** Makes `instanceof` accept clients from the package's other bundles, which copy this class. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return this === DynamoClient ? TIMING in Object(value) : super[Symbol.hasInstance](value);
  }

  constructor({ ca, ...options }: ClientOptions) {
    if (ca !== undefined && options.fetch !== undefined) {
      throw new RangeError("ca cannot be given with fetch, which makes its own connections");
    }
    // The usual mistake is to pass a path. The message omits `ca`, which may be a private key.
    if (ca !== undefined && !String(ca).includes("-----BEGIN CERTIFICATE-----")) {
      throw new RangeError("ca must be the text of a PEM file: it has no BEGIN CERTIFICATE line");
    }
    super({
      ...options,
      ...!options.fetch && { [BUILT_IN]: directTransport(ca) },
    });
  }
}
