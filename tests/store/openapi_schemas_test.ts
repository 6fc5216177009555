/**
 * Tests that every schema in the descriptions of both APIs is JSON Schema 2020-12, as OpenAPI 3.1
 * requires, and that the descriptions avoid what client generators get wrong.
 */
import { deepEqual, ok } from "node:assert/strict";
import { Ajv2020 } from "ajv/dist/2020.js";
import { prefers } from "../../lib/node_api/http/accept.ts";
import { withNode } from "../../nodes/rest/rest_under_test.ts";
import { dashboardFixture } from "../dashboard/dashboard_fixture.ts";

/** Returns the schemas in an OpenAPI document, each with its path. */
function schemasIn(value: unknown, path = ""): [path: string, schema: object][] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([name, inner]): [string, object][] =>
    name === "schema" || path === "/components/schemas"
      ? [[`${path}/${name}`, inner]]
      : schemasIn(inner, `${path}/${name}`)
  );
}

function requireValid(document: unknown): void {
  const ajv = new Ajv2020();
  const schemas = schemasIn(document);
  ok(schemas.length > 100, `${schemas.length} schemas`);
  deepEqual(
    schemas.flatMap(([path, schema]) =>
      ajv.validateSchema(schema) ? [] : [`${path}: ${ajv.errorsText()}`]
    ),
    [],
  );
}

Deno.test("every schema of a node's API is valid", async () => {
  await withNode(async ({ send }) => requireValid(await (await send("/openapi.json")).json()));
});

Deno.test("every schema of the dashboard's API is valid", async () => {
  requireValid(await (await dashboardFixture().ask("/api/openapi.json")).json());
});

type Body = { content?: Record<string, unknown> };
interface Document {
  paths: Record<string, Record<string, { requestBody?: Body; responses: Record<string, Body> }>>;
}

function requireFitForGenerators(document: Document, keyPath: string): void {
  const { get, put } = document.paths[keyPath] ?? {};
  const typesOf = (body?: Body) => Object.keys(body?.content ?? {});
  // The concrete type must come first: openapi-python-client skips the wildcard, and both it and
  // OpenAPI Generator take the first type.
  for (const body of [put?.requestBody, get?.responses[200]]) {
    deepEqual(typesOf(body).slice(0, 2), ["application/octet-stream", "*/*"]);
  }
  // This is how clients from OpenAPI Generator choose their Accept header.
  const accept = Object.values(get?.responses ?? {}).flatMap(typesOf).find((type) =>
    /json/.test(type)
  );
  ok(!prefers(accept ?? null, "application/json"), "a get would return JSON in place of the value");
  const onlyNull: string[] = [];
  JSON.stringify(document, (name, value) => {
    if (value?.type === "null" && !/^\d+$/.test(name)) onlyNull.push(name);
    return value;
  });
  deepEqual(onlyNull, [], "OpenAPI Generator fails on a property whose only type is null");
}

Deno.test("generated clients can put and get bytes on a node", async () => {
  await withNode(async ({ send }) => {
    requireFitForGenerators(await (await send("/openapi.json")).json(), "/kv/{key}");
  });
});

Deno.test("generated clients can put and get bytes through the dashboard", async () => {
  const document = await (await dashboardFixture().ask("/api/openapi.json")).json();
  requireFitForGenerators(document, "/api/clusters/{id}/kv/{key}");
});
