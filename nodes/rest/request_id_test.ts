import { deepEqual, equal, match } from "node:assert/strict";
import { onNode } from "./rest_under_test.ts";

onNode.test("every answer has an id of its own, or the client's if that is harmless", async ({ send }) => {
  const idOf = async (path: string, given?: string) => {
    const response = await send(path, {
      headers: given === undefined ? {} : { "x-request-id": given },
    });
    await response.body?.cancel();
    return response.headers.get("x-request-id") ?? "";
  };
  const ids: string[] = [];
  for (const path of ["/kv/k", "/kv/k?r=9", "/", "/nothing", "/status?pretty", "/faults"]) {
    ids.push(await idOf(path));
    equal(await idOf(path, "Root=1-5f:a/b"), "Root=1-5f:a/b");
  }
  for (const given of ["", "a b", 'a"', "a\tb", "\u00e9", "a".repeat(129)]) {
    ids.push(await idOf("/kv/k", given));
  }
  for (const id of ids) match(id, /^[0-9a-f]{8}-\d+$/);
  equal(new Set(ids).size, ids.length);
});

onNode.test("operations have distinct ids, and /kv declares its token and headers", async ({ send }) => {
  const { paths, components } = await (await send("/openapi.json")).json();
  const ids = Object.values<Record<string, { operationId: string }>>(paths)
    .flatMap((path) => Object.values(path)).map(({ operationId }) => operationId);
  for (const id of ids) match(id, /^(get|put|post|delete)[A-Z]\w+$/);
  equal(new Set(ids).size, ids.length);
  const { operationId, security, responses } = paths["/kv/{key}"].get;
  deepEqual([operationId, security], ["getKvByKey", [{ token: [] }, {}]]);
  equal(components.securitySchemes.token.scheme, "bearer");
  deepEqual(Object.keys(responses[200].headers), [
    "X-Dynamo-Context",
    "X-Dynamo-Mode",
    "X-Dynamo-Siblings",
    "ETag",
    "X-Request-Id",
  ]);
});
