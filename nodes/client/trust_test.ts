/** Tests which servers are trusted with a credential, for each kind of TLS connection. */
import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { trustingFetch } from "../../cluster/client/trust.ts";
import { openTlsFront } from "../process/tls_front.ts";
import { fetchFromNode } from "../rpc/http2/fetch.ts";
import { chainsBelow, getsRequest } from "../rpc/testing/false_server.ts";
import { DAY_MS, makeCertificate } from "../rpc/testing/make_certificate.ts";
import { directFetch } from "./direct_fetch.ts";

const [ours, other] = [makeCertificate({ name: "ca" }), makeCertificate({ name: "ca" })];
const v1 = (issuer, more = {}) =>
  makeCertificate({ name: "localhost", issuer, isVersion1: true, ...more });
const chain = (leaf, ...rest) => ({
  key: leaf.key,
  cert: [leaf, ...rest].map(({ cert }) => cert).join(""),
});

/** Sends a POST as a node does and as the client does. Returns "sent" or the error for each. */
async function outcomes(tls, ca: string): Promise<string[]> {
  let received = 0;
  const inner = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, () => {
    received++;
    return Response.json({}, { headers: { connection: "close" } });
  });
  const front = openTlsFront({
    tls,
    hostname: "127.0.0.1",
    port: 0,
    inner: () => ({
      host: "127.0.0.1",
      port: inner.addr.port,
    }),
  });
  // An X.509 version 1 certificate cannot name an IP address, so it is reached by name.
  const host = new X509Certificate(tls.cert).subjectAltName ? "127.0.0.1" : "localhost";
  const found: string[] = [];
  try {
    for (const send of [(url, init) => fetchFromNode(url, init, ca), directFetch(ca)]) {
      const init = { method: "POST", headers: { authorization: "Bearer the-secret" } };
      found.push(
        await send(`https://${host}:${front.port.number}/`, init).then(() => "sent", String),
      );
    }
  } finally {
    await front.port.close();
    await inner.shutdown();
  }
  deepEqual(received, found.filter((each) => each === "sent").length);
  return found;
}

Deno.test("TLS: a chain that a trusted CA has signed gets the credential, in any order", async (t) => {
  const upper = makeCertificate({ name: "upper", issuer: ours, isCa: true });
  const lower = makeCertificate({ name: "lower", issuer: upper, isCa: true });
  const namesake = makeCertificate({ name: "lower", issuer: other, isCa: true });
  const [selfSigned, oldRoot] = [v1(undefined), v1(undefined, { name: "old" })];
  const endedRoot = makeCertificate({ name: "ended", endsInMs: -DAY_MS });
  const middle = v1(ours, { name: "middle" });
  const cases = {
    "version 3": [makeCertificate({ issuer: ours })],
    "version 1": [v1(ours)],
    "with its root": [chain(v1(ours), ours)],
    "below two intermediates": [chain(v1(lower), lower, upper)],
    "the intermediates reversed": [chain(v1(lower), ours, upper, lower)],
    "beside a stranger": [chain(makeCertificate({ issuer: lower }), namesake, upper, lower)],
    "the second of two CAs with one name": [v1(ours), other.cert + ours.cert],
    "self-signed": [selfSigned, selfSigned.cert],
    "a root of version 1": [chain(makeCertificate({ issuer: oldRoot }), oldRoot), oldRoot.cert],
    "a root that has expired": [v1(endedRoot), endedRoot.cert],
    "a trusted intermediate of version 1": [chain(v1(middle), middle), middle.cert],
  };
  for (const [name, [tls, ca = ours.cert]] of Object.entries(cases)) {
    await t.step(name, async () => deepEqual(await outcomes(tls, ca), ["sent", "sent"]));
  }
});

Deno.test("TLS: a false server gets no request", async (t) => {
  const middle = v1(other, { name: "middle" });
  const real = makeCertificate({ name: "middle", issuer: ours, isCa: true });
  const [server, oldServer] = [makeCertificate({ issuer: ours }), v1(ours, { name: "elsewhere" })];
  const ended = makeCertificate({ name: "ended", issuer: ours, isCa: true, endsInMs: -DAY_MS });
  const unsigned = /signature failure|certificate purpose/;
  const cases = {
    "another CA with the name of ours": [v1(other), unsigned],
    "with that CA": [chain(v1(other), other), unsigned],
    "with our CA": [chain(v1(other), ours), unsigned],
    "before a real certificate": [chain(v1(other), server), unsigned],
    "an intermediate of version 1": [chain(makeCertificate({ issuer: middle }), middle), unsigned],
    "beside a real intermediate": [chain(v1(middle), real, middle), unsigned],
    "signed by a server": [chain(v1(server), server), unsigned],
    "signed by a server of version 1": [chain(v1(oldServer), oldServer), /purpose/],
    "expired": [v1(ours, { endsInMs: -DAY_MS }), /certificate has expired/],
    "not yet valid": [v1(ours, { startsInMs: DAY_MS }), /certificate is not yet valid/],
    "an expired intermediate": [chain(v1(ended), ended), /certificate has expired/],
    "for another host": [oldServer, /does not match/],
  };
  for (const [name, [tls, reason]] of Object.entries(cases)) {
    await t.step(name, async () => {
      for (const outcome of await outcomes(tls, ours.cert)) match(outcome, reason);
    });
  }
});

Deno.test("TLS: a server with an altered or copied certificate gets no request", async (t) => {
  const { real, forged } = chainsBelow(ours);
  const init = { method: "POST", headers: { authorization: "Bearer the-secret" } };
  const senders = {
    "a node": (url) => fetchFromNode(url, init, ours.cert),
    "a command": (url) => trustingFetch({ ca: ours.cert, isCaAdded: true })(url, init),
    "the client": (url) => directFetch(ours.cert)(url, init),
  };
  for (const [sender, send] of Object.entries(senders)) {
    const ask = (url) => rejects(send(url));
    equal(await getsRequest(real, ask), true, sender);
    for (const each of forged) {
      await t.step(
        `${sender}: ${each.name}`,
        async () => equal(await getsRequest(each, ask), false),
      );
    }
  }
});
