import { doesNotMatch, match, ok, throws } from "node:assert/strict";
import type { ClientOptions } from "../../lib/client/mod.ts";
import { TOKEN_CHARACTERS_MAX } from "../../lib/node_api/limits.ts";
import { openTlsFront } from "../process/tls_front.ts";
import { CERT, KEY } from "../rpc/testing/certificates.ts";
import { DAY_MS, makeCertificate } from "../rpc/testing/make_certificate.ts";
import { DynamoClient } from "./mod.ts";

Deno.test("client: a token or a CA that cannot work is refused, and is not shown", () => {
  const cases: [Partial<ClientOptions>, RegExp][] = [
    [{ token: "" }, /^token must be/],
    [{ token: "hidden\nlines" }, /^token must be/],
    [{ ca: "hidden.pem" }, /^ca must be the text of a PEM file/],
    [{ ca: KEY }, /^ca must be the text of a PEM file/],
    [{ ca: CERT, fetch }, /^ca cannot be given with fetch/],
  ];
  for (const [options, reason] of cases) {
    throws(() => new DynamoClient({ nodes: ["https://127.0.0.1:1"], ...options }), (error) => {
      match((error as Error).message, reason);
      doesNotMatch((error as Error).message, /hidden|PRIVATE/);
      return error instanceof RangeError;
    });
  }
});

Deno.test("client: a certificate out of date is called so, and no other is", async () => {
  const ca = makeCertificate({ name: "ca" });
  const old = makeCertificate({ name: "old", issuer: ca, isCa: true, endsInMs: -DAY_MS });
  const ofOld = makeCertificate({ issuer: old });
  const selfSigned = makeCertificate({ endsInMs: -DAY_MS });
  const until = new Date(selfSigned.endsAtMs).toISOString().slice(0, 10);
  const cases = [
    [selfSigned, new RegExp(`certificate has expired \\(valid until ${until} `)],
    [makeCertificate({ issuer: ca, endsInMs: -DAY_MS }), /certificate has expired/],
    [{ ...ofOld, cert: ofOld.cert + old.cert }, /certificate has expired/],
    [makeCertificate({ issuer: ca, startsInMs: DAY_MS }), /certificate is not yet valid/],
    [makeCertificate({ issuer: makeCertificate({ name: "other" }) }), /unable to verify/],
  ] as const;
  for (const [tls, reason] of cases) {
    // No handshake succeeds, so the proxy needs no server behind it.
    const front = openTlsFront({
      tls,
      hostname: "127.0.0.1",
      port: 0,
      inner: () => ({ path: "unused" }),
    });
    try {
      const nodes = [`https://127.0.0.1:${front.port.number}`];
      const result = await new DynamoClient({ nodes, ca: ca.cert + selfSigned.cert }).put("k", "v");
      ok(result.outcome === "failed", JSON.stringify(result));
      match(result.error.message, reason);
    } finally {
      await front.port.close();
    }
  }
});

Deno.test("client: the longest context is read and sent back", async () => {
  const context = "A".repeat(TOKEN_CHARACTERS_MAX);
  let sent: string | null = null;
  await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, (request) => {
    sent ??= request.headers.get("x-dynamo-context");
    const headers = { "x-dynamo-context": context, connection: "close" };
    return Response.json({ context, acks: [], hints: [] }, { headers });
  });
  const client = new DynamoClient({ nodes: [`http://127.0.0.1:${server.addr.port}`] });
  const read = await client.get("k");
  ok(read.outcome === "ok", read.error?.message);
  const written = await client.put("k", "v", { context: read.context });
  ok(written.outcome === "ok", written.error?.message);
  ok(sent === context);
});
