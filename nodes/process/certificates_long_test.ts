/**
 * Tests which certificates a node watches, which changes of them it refuses, and which warnings it
 * gives.
 */
import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { Access } from "../../cli/admin/access.ts";
import { until } from "../../tests/support/until.ts";
import { directFetch } from "../client/direct_fetch.ts";
import { DAY_MS, makeCertificate, type TestCertificate } from "../rpc/testing/make_certificate.ts";
import { certificatesInUse, certificateWarning, whyUnusable } from "./certificates.ts";
import { certificateWarnings } from "./credentials_watch.ts";
import { filesIn, inDirectory, refusal, reload, start, type Started } from "./node_under_test.ts";

const URL = "https://127.0.0.1:9101";
const SECRET = "the-secret-of-the-nodes";
const ca = makeCertificate({ name: "ca", endsInMs: 300 * DAY_MS });
const middle = makeCertificate({ name: "middle", issuer: ca, isCa: true, endsInMs: 200 * DAY_MS });
/** The new CA has the same name as the first, as it would if the same command had made it. */
const newCa = makeCertificate({ name: "ca" });
const [own, ofMiddle] = [makeCertificate({ issuer: ca }), makeCertificate({ issuer: middle })];
const expired = makeCertificate({ issuer: ca, endsInMs: -DAY_MS });

function files(chain: readonly TestCertificate[], ...trusted: TestCertificate[]) {
  const pem = (all: readonly TestCertificate[]) => all.map(({ cert }) => cert).join("");
  const tls = chain[0] && { cert: pem(chain), key: chain[0].key };
  return { tls, ca: pem(trusted) || undefined };
}

Deno.test("the own chain counts, and of --ca only its issuer", () => {
  const ends = (...given: Parameters<typeof files>) =>
    certificatesInUse(files(...given)).map(({ file, endsAtMs }) => [file, endsAtMs]);
  const stale = makeCertificate({ name: "stale", endsInMs: -DAY_MS });
  deepEqual(ends([ofMiddle, middle], stale, newCa, ca), [
    ["cert", ofMiddle.endsAtMs],
    ["cert", middle.endsAtMs],
    ["ca", ca.endsAtMs],
  ]);
  deepEqual(ends([], stale, ca), [["ca", ca.endsAtMs]]);
  deepEqual(ends([]), []);
});

const codesOf = (...given: Parameters<typeof files>) =>
  certificateWarnings(certificatesInUse(files(...given))).map(({ code }) => code);

Deno.test("the warning begins in the last third of a certificate's life, and at most 30 days ahead", () => {
  const warns = (life: number, left: number) => {
    const days = { startsInMs: (left - life) * DAY_MS, endsInMs: left * DAY_MS };
    return codesOf([makeCertificate({ issuer: ca, ...days })], ca).includes("certificate-expiring");
  };
  for (const [life, notice] of [[1, 1 / 3], [30, 10], [90, 30], [365, 30]]) {
    deepEqual([warns(life, notice + 0.01), warns(life, notice - 0.01)], [false, true], `${life}`);
  }
});

Deno.test("new certificates that cannot work are refused", async () => {
  const oldCa = makeCertificate({ name: "old", endsInMs: -DAY_MS });
  const unsigned = /^no certificate of --ca has signed/;
  const cases = [
    [files([expired], ca), /'CN=node' of --cert has expired/],
    [files([makeCertificate({ issuer: ca, startsInMs: DAY_MS })], ca), /is not yet valid/],
    [files([makeCertificate({ issuer: oldCa })], oldCa), /'CN=old' of --ca has expired/],
    [
      files([makeCertificate({ issuer: ca, ip: "127.0.0.2" })], ca),
      /127.0.0.2, and not for 127.0.0.1/,
    ],
    [files([makeCertificate({ issuer: newCa })], ca), unsigned],
    [files([makeCertificate()], ca), unsigned],
    [files([ofMiddle], ca), unsigned],
    [files([own], newCa), unsigned],
  ] as const;
  for (const [next, reason] of cases) {
    match(await whyUnusable(files([own], ca), next, URL) ?? "", reason);
    if (next.tls?.cert === expired.cert) continue;
    match(await whyUnusable(files([expired], ca), next, URL) ?? "", reason);
  }
  const noCa = makeCertificate({ name: "no CA", issuer: ca });
  const next = files([makeCertificate({ issuer: noCa }), noCa], ca);
  match(await whyUnusable(files([own], ca), next, URL) ?? "", /^peers would refuse/);
  const forged = files([makeCertificate({ issuer: newCa, isVersion1: true })], ca);
  match(await whyUnusable(files([own], ca), forged, undefined) ?? "", unsigned);
});

Deno.test("changes of certificates that work are taken", async () => {
  const [first, second, ofNewCa] = [
    makeCertificate(),
    makeCertificate(),
    makeCertificate({ issuer: newCa }),
  ];
  const behindProxy = () => files([makeCertificate({ issuer: ca, ip: "127.0.0.2" })], ca);
  const stories = {
    "a new CA": [
      files([own], ca),
      files([own], ca, newCa),
      files([ofNewCa], ca, newCa),
      files([ofNewCa], newCa),
    ],
    "self-signed": [
      files([first], first),
      files([first], first, second),
      files([second], first, second),
      files([second], second),
    ],
    "both at once": [files([first], first), files([second], second)],
    "an intermediate": [files([own], ca), files([ofMiddle, middle], ca)],
    "too late": [files([expired], ca), files([expired], ca, newCa), files([ofNewCa], ca, newCa)],
    "for clients alone": [files([first]), files([second])],
    "behind a proxy": [behindProxy(), behindProxy()],
  };
  for (const [name, steps] of Object.entries(stories)) {
    for (const [at, next] of steps.slice(1).entries()) {
      equal(
        await whyUnusable(steps[at] as typeof next, next, URL),
        null,
        `${name}, step ${at + 1}`,
      );
    }
  }
});

const send = directFetch(ca.cert);
const textsOf = ({ cert, key }: TestCertificate) => ({
  cert,
  key,
  ca: ca.cert,
  "secret-file": SECRET,
});
const statusOf = async ({ ready }: Started) => await (await send(`${ready.url}/status`, {})).json();

inDirectory.test("a node warns of a certificate's end and of a failed reload until it has good files", async (parent) => {
  // The path is too long for a Unix socket, so the node uses none. It has no permission for one
  // here.
  const directory = `${parent}/${"d".repeat(100)}`;
  const soon = makeCertificate({ issuer: ca, endsInMs: 29 * DAY_MS });
  const node = await start(directory, ["--port", "0", ...filesIn(directory, textsOf(soon))]);
  const codes = async () => (await statusOf(node)).warningCodes;
  const ends = async () => {
    const metrics = await (await send(`${node.ready.url}/metrics`, {})).text();
    const series = metrics.matchAll(/^dynamo_certificate_expiry.*file="(\w+)".* (\d+)$/gm);
    return Object.fromEntries(
      [...series].map(([, file, seconds]) => [file, Number(seconds) * 1_000]),
    );
  };
  try {
    match(node.logged(), /WRN.* the certificate 'CN=node' of --cert expires on /);
    deepEqual(await codes(), ["certificate-expiring"]);
    filesIn(directory, textsOf(expired));
    match(await reload(node), /stay as they were: .* has expired/);
    deepEqual(await codes(), ["certificate-expiring", "reload-failed"]);
    deepEqual(await ends(), { cert: soon.endsAtMs, ca: ca.endsAtMs });
    filesIn(directory, textsOf(makeCertificate({ issuer: ca, ip: "127.0.0.2" })));
    match(await reload(node), /stay as they were: .* not for 127.0.0.1/);
    filesIn(directory, { ...textsOf(own), "secret-file": SECRET.slice(0, 12) });
    match(await reload(node), /stay as they were: --secret-file seems half written/);

    filesIn(directory, textsOf(own));
    match(await reload(node), /changed: certificate$/);
    deepEqual([await codes(), await ends()], [[], { cert: own.endsAtMs, ca: ca.endsAtMs }]);

    const later = makeCertificate({ issuer: ca, endsInMs: 30 * DAY_MS + 2_000 });
    filesIn(directory, textsOf(later));
    await reload(node);
    await until("it warns again", () => node.logged().match(/expires on/g)?.length === 2);
    deepEqual(await codes(), ["certificate-expiring"]);
  } finally {
    await node.end("SIGKILL");
  }
});

inDirectory.test("a node with an expired certificate, and its peers, say so", async (parent) => {
  const home = (id: string) => `${parent}/${id.repeat(100)}`;
  const flags = (id: string, certificate: TestCertificate, ...more: string[]) => [
    ...["--id", id, ...filesIn(home(id), textsOf(certificate)), ...more],
  ];
  const nodes: Started[] = [];
  try {
    const a = nodes[0] = await start(home("a"), flags("a", own, "--port", "0", "--n", "2"));
    nodes[1] = await start(home("b"), flags("b", own, "--port", "0", "--join", a.ready.url));
    await nodes[1].end("SIGTERM");
    const b = nodes[1] = await start(home("b"), flags("b", expired));
    match(b.logged(), /ERR.* of --cert has expired/);
    const isTold = (text: string) => /'b' cannot be reached .* has expired/.test(text);
    await until("a logs it", () => isTold(a.logged()));
    await until("a warns of it", async () => (await statusOf(a)).warnings.some(isTold));
    const { stderr } = await refusal(
      home("c"),
      flags("c", own, "--port", "0", "--join", b.ready.url),
    );
    match(stderr, /certificate has expired/);
    const admin = new Access({ url: [b.ready.url], ca: `${home("b")}/ca` });
    await rejects(admin.ask(b.ready.url, "GET /status"), /certificate has expired .* Renew it/);
  } finally {
    await Promise.all(nodes.map((node) => node.end("SIGKILL")));
  }
});

const UNKNOWN_CRITICAL = "300c06032a03040101ff04020500";
const ONLY_FOR_CLIENTS = "30130603551d25040c300a06082b06010505070302";

inDirectory.test("a certificate that allows no handshake stops a start and a reload", async (home) => {
  const cases = [
    [{ curve: "secp256k1" }, /allow no TLS handshake: .*secp256k1/],
    [{ extension: UNKNOWN_CRITICAL }, /allow no TLS handshake: .*critical extension/],
  ] as const;
  for (const [options, cause] of cases) {
    const bad = makeCertificate({ issuer: ca, ...options });
    match(await whyUnusable(files([own]), files([bad]), URL) ?? "", cause);
    const { code, stderr } = await refusal(home, ["--port", "0", ...filesIn(home, textsOf(bad))]);
    match(stderr, cause);
    equal(code, 2);
  }
});

inDirectory.test("a node starts with a certificate that only some refuse, and warns", async (parent) => {
  const cases = [
    [{ extension: ONLY_FOR_CLIENTS }, /WRN.* lacks serverAuth/],
    [{ isCa: true }, /WRN.* marked as a CA/],
    [{ issuer: newCa }, /WRN.* trusted issuer/],
    [{ ip: "127.0.0.2" }, /WRN.* not for 127.0.0.1/],
    [{}, /^(?![^]*--cert)/],
  ] as const;
  for (const [at, [options, logged]] of cases.entries()) {
    const home = `${parent}/${String(at).repeat(100)}`;
    const texts = textsOf(makeCertificate({ issuer: ca, ...options }));
    const node = await start(home, ["--port", "0", ...filesIn(home, texts)]);
    await node.end("SIGINT");
    match(node.logged(), logged);
  }
});

Deno.test("a self-signed certificate for clients only gets a warning, though peers accept it", async () => {
  const tls = makeCertificate({ extension: ONLY_FOR_CLIENTS });
  match(await certificateWarning({ tls, ca: tls.cert }, URL) ?? "", /lacks serverAuth/);
});
