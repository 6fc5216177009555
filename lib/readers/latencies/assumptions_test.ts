import assert from "node:assert/strict";
import type { SampleOptions } from "../../tables/measurements.ts";
import { describeSamples, readSamples } from "./samples.ts";

const told = (text: string, options: SampleOptions = {}) =>
  describeSamples(readSamples(text, "m", options).summary);
const messageMs = (text: string, options: SampleOptions = {}) =>
  readSamples(text, "m", options).legs.W.mean();

const PING = "64 bytes from a: icmp_seq=1 ttl=64 time=20.0 ms";

Deno.test("assumptions: every kind of file says that it is one way, and can be halved", () => {
  for (
    const text of ["20", "rtt_ms\n20", "W,A,R,S\n1,2,3,4", "p50,2\np99,8", "time_total: 0.020000"]
  ) {
    assert.match(told(text), /taken as one way.*\(assumed\)/, text);
    assert.match(told(text, { times: "round-trip" }), /round trip.*half of it\./, text);
    assert.equal(messageMs(text, { times: "round-trip" }), messageMs(text) / 2, text);
  }
});

Deno.test("assumptions: ping is halved once, unless the user says one way", () => {
  assert.match(told(PING), /taken as a round trip.*\(assumed\)/);
  assert.equal(messageMs(PING, { times: "round-trip" }), 10);
  assert.equal(messageMs(PING, { times: "one-way" }), 20);
});

Deno.test("assumptions: ping and its relatives are known by a single reply", () => {
  for (
    const text of [
      PING,
      "[1773529200.1] 64 bytes from a (10.0.0.1): icmp_req=1 ttl=64 time=20 ms",
      "64 bytes from 10.0.0.1: seq=0 ttl=64 time=20.000 ms",
      "16 bytes from ::1, icmp_seq=0 hlim=64 time=20.000 ms",
      "64 Bytes von a: icmp_seq=1 ttl=64 Zeit=20,0 ms",
      "Reply from 10.0.0.1: bytes=32 time=20ms TTL=63",
      "Reply from ::1: time=20ms",
      "Antwort von 10.0.0.1: Bytes=32 Zeit=20ms TTL=63",
      "Réponse de 10.0.0.1 : octets=32 temps=20 ms TTL=63",
      "来自 10.0.0.1 的回复: 字节=32 时间=20ms TTL=63",
      "Probing 10.0.0.1:80/tcp - Port is open - time=20.000ms",
      "connected to a:80 (200 bytes), seq=0 time= 20.00 ms",
      "Connected to 10.0.0.1: time=20.00ms protocol=TCP port=80",
      "45 bytes from 10.0.0.1: seq=1   time=20.000 ms",
      "Trả lời từ 10.0.0.1: byte=32 thời gian=20ms TTL=63",
      "time=20.0 ms",
      "2026-03-01T10:00:00Z time=20.0 ms",
      "12:00:01 ttl=64 time=20.0 ms",
    ]
  ) assert.equal(messageMs(text), 10, text);
});

Deno.test("assumptions: a server's log is not ping", () => {
  for (
    const text of [
      "12:00:01 GET /cart status=200 time=20ms",
      "12:00:01 GET /ping seq=7 time=20 ms",
      "cache set key=a time=20ms ttl=60",
      "cache set key=a ttl=60 time=20 ms",
      "INFO read 512 bytes from disk time=20ms",
      "Connected to db:5432\nGET /cart time=20ms",
    ]
  ) {
    assert.equal(messageMs(text), 20, text);
    assert.match(told(text), /Format: a log\..* one way/, text);
  }
});

Deno.test("assumptions: the name of a file decides nothing", () => {
  const fio = "0, 900, 0, 4096, 0";
  for (const text of ["latency_ms\n20", fio]) {
    assert.equal(describeSamples(readSamples(text, "job_bw.1.log").summary), told(text));
  }
  assert.match(told(fio), /logs of bandwidth and IOPS look the same/);
});
