/** Tests whom a member admits, with a newcomer that answers as a node of some release would. */
import { equal, match } from "node:assert/strict";
import { openMethodsOf } from "../host/node_identity.ts";
import { envelopeOf, type Introduction, NO_HANDSHAKE } from "../rpc/messages.ts";
import { RpcServer } from "../rpc/server.ts";
import { onNode, problemOf, SECRET, type TestNode } from "./rest_under_test.ts";

/** Plans the join of a node that is like the member, but for these changes of its introduction. */
async function planJoin({ service, send }: TestNode, changes: object): Promise<Response> {
  const { initialConfig, boot, contacts } = service;
  const methods = openMethodsOf(service);
  const identity = { ...methods.identify(), id: "n2", dataId: "other", condition: null };
  const introduction = (): Introduction => ({ ...contacts.introduction(), ...changes });
  const newcomer = new RpcServer(
    initialConfig,
    envelopeOf(initialConfig, { ...boot, self: "n2" }),
    () => {},
    { ...methods, identify: () => identity },
    { ...NO_HANDSHAKE, introduction },
  );
  const address = { hostname: "127.0.0.1", port: 0, onListen: () => {} };
  await using server = Deno.serve(address, (request) => newcomer.handle(request));
  return await send("/membership/join", {
    method: "POST",
    headers: { authorization: `Bearer ${SECRET}`, "content-type": "application/json" },
    body: JSON.stringify({ plan: true, url: `http://127.0.0.1:${server.addr.port}` }),
  });
}

onNode.test("a join is planned for a node of 0.7.0, and refused for an older one", async (node) => {
  await node.service.start();
  equal((await planJoin(node, { release: undefined })).status, 200);
  for (const old of [{ release: undefined, hasTimelines: undefined }, { release: "0.6.0" }]) {
    const { detail } = await problemOf(await planJoin(node, old));
    match(detail, /'n2' runs .* older than .*: stop all nodes, then start them all/);
  }
});
