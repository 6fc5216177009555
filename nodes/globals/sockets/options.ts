/**
 * Warns of socket options that cannot work in memory.
 *
 * Options that only tune TCP, such as `noDelay`, `keepAlive` and `backlog`, need no warning. An
 * in-memory connection never delays small packets, loses its peer silently, or waits in a queue.
 */
import net from "node:net";
import type { Sandbox } from "../../../lib/own_code/sandbox.ts";
import type { Address } from "./addresses.ts";

const ONE_SERVER = "only one server can listen on a port";
const NO_FILE = "a Unix socket has no file";
const OWN_CONNECTION = "fetch makes its own connection";

/** The options that a run ignores, by function, each with the reason that the warning gives. */
const IGNORED = {
  "listen": {
    reusePort: ONE_SERVER,
    ipv6Only: "IPv4 and IPv6 share their ports",
    readableAll: NO_FILE,
    writableAll: NO_FILE,
  },
  "connect": {
    lookup: "the names of its servers and nodes are not looked up",
    onread: 'bytes arrive only as "data" events',
  },
  "fetch": { client: OWN_CONNECTION, dispatcher: OWN_CONNECTION },
  "Deno.serve": { reusePort: ONE_SERVER, automaticCompression: "answers are sent as they are" },
};

export function warnOfOptions(sandbox: Sandbox, call: keyof typeof IGNORED, given: object): void {
  const { scenario: { seed }, warnings } = sandbox.live;
  if (sandbox.hasEnded) return;
  for (const [name, why] of Object.entries(IGNORED[call])) {
    if (!Reflect.get(given, name)) continue;
    warnings.add(
      "ignored-option",
      `Seed ${seed} ignores the option ${name} of ${call}: in a run, ${why}. Leave it out in this test`,
      `${name} of ${call}`,
    );
  }
}

export function warnOfSocket(sandbox: Sandbox, socket: net.Socket, address: Address): void {
  // `onread` is an option of the socket's constructor, which stores its callback under a symbol.
  const key = Object.getOwnPropertySymbols(socket).find((each) => each.description === "kBufferCb");
  warnOfOptions(sandbox, "connect", {
    onread: key && Reflect.get(socket, key),
    lookup: !address.path && !net.isIP(address.host ?? "") && Reflect.get(address, "lookup"),
  });
}
