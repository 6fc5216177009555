/** Every schema in the descriptions of both APIs is JSON Schema 2020-12, as OpenAPI 3.1 demands. */
import { deepEqual, ok } from "node:assert/strict";
import { Ajv2020 } from "ajv/dist/2020.js";
import { withNode } from "../nodes/rest/rest_under_test.ts";
import { dashboardFixture } from "./dashboard_fixture.ts";

/** The schemas of an OpenAPI document, each with its path. */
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
