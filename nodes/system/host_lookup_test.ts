import { deepEqual, equal, rejects } from "node:assert/strict";
import { fakeNameServer } from "../rpc/testing/slow_surroundings.ts";
import { addressesOf, needsLookup } from "./host_lookup.ts";

const find = async () => (await addressesOf("peer.test")).map(({ address }) => address);

Deno.test("a name's last addresses serve only while no name server answers", async () => {
  using names = fakeNameServer();
  const findWith = async (result: Parameters<typeof names.answer>[0]) =>
    (await Promise.all([find(), names.answer(result)]))[0];
  await Promise.all([
    rejects(find(), /the host peer.test was not found/),
    names.answer("EAI_AGAIN"),
  ]);
  deepEqual(await findWith(["127.0.0.1"]), ["127.0.0.1"]);

  const { length } = names.asked;
  deepEqual([await find(), await find()], [["127.0.0.1"], ["127.0.0.1"]]);
  equal(names.asked.length, length + 1);
  await names.answer(["127.0.0.2"]);
  deepEqual(await findWith("EAI_AGAIN"), ["127.0.0.2"]);

  const gone = find().catch(() => {});
  await names.answer("ENOTFOUND");
  await gone;
  await Promise.all([rejects(find(), /not found/), names.answer("EAI_AGAIN")]);
});

Deno.test("an address needs no lookup", () => {
  const hosts = ["127.0.0.1", "::1", "[::1]", "n1", "1.example.com"];
  deepEqual(hosts.filter(needsLookup), ["n1", "1.example.com"]);
});
