/**
 * A survey runs the programs of a checkout as a user would, and lists what they offer: one name for
 * each flag, route, field and so on. The same survey runs on a release and on this version, so it may
 * use nothing but the public interface.
 */

/**
 * Matches object keys that are data rather than field names: node ids, numbers, and the methods of
 * calls between nodes.
 */
const DATA_KEY = /^(n?\d+|[\d./]+|.*[.\s-].*)$/;
/** Matches the fields whose keys are all data rather than field names. */
const MAPS = / \.traffic$|^output \w+ \.faults$/;
/** Matches the fields whose keys are all field names, although they look like phrases. */
const PHRASES = /\.sometimes$/;
/**
 * Matches the fields that are filled or empty by chance. Their contents are left out of the survey.
 */
const BY_CHANCE = /^dashboard .*\.(last|moments)$/;

export class Names {
  private readonly found = new Set<string>();

  add(name: string): void {
    this.found.add(name);
  }

  /** Adds the path of each field in a JSON value, such as `GET /status .members[].url`. */
  addFields(source: string, value: unknown, depth = Infinity, path = ""): void {
    if (typeof value !== "object" || value === null || depth === 0) return;
    if (BY_CHANCE.test(`${source} ${path}`)) return;
    if (Array.isArray(value)) {
      for (const item of value) this.addFields(source, item, depth, `${path}[]`);
      return;
    }
    for (const [key, inner] of Object.entries(value)) {
      const isData = DATA_KEY.test(key) && !PHRASES.test(path) || MAPS.test(`${source} ${path}`);
      if (!isData) this.add(`${source} ${path}.${key}`);
      this.addFields(source, inner, depth - 1, `${path}.${isData ? "*" : key}`);
    }
  }

  /** Adds each metric with its type and the names of its labels. */
  addMetrics(text: string): void {
    for (const [, name, type] of text.matchAll(/^# TYPE (\w+) (\w+)/gm)) {
      this.add(`metric ${name} is a ${type}`);
    }
    for (const [, name, labels = ""] of text.matchAll(/^(\w+)\{(.*)\} /gm)) {
      for (const [, label] of labels.matchAll(/(\w+)="/g)) {
        if (label !== "cluster" && label !== "node") this.add(`metric ${name} label ${label}`);
        else this.add(`metrics label ${label}`);
      }
    }
  }

  /** Adds the operations of an OpenAPI document: parameters, statuses, fields and their values. */
  addOperations(server: string, document: Schema): void {
    for (const [path, methods] of entriesOf(document["paths"])) {
      const common = methods["parameters"] ?? [];
      for (const [method, operation] of entriesOf(methods)) {
        if (method === "parameters") continue;
        const source = `${server} openapi ${method.toUpperCase()} ${path}`;
        this.add(source);
        for (const given of [common, operation["parameters"] ?? []].flat() as Schema[]) {
          const parameter = resolved(document, given);
          this.add(`${source} ${parameter["in"]} ${String(parameter["name"]).toLowerCase()}`);
        }
        this.addBody(`${source} request`, document, operation["requestBody"]);
        for (const [status, answer] of entriesOf(operation["responses"])) {
          // All error responses share one schema, so it is listed under one name.
          const name = Number(status) < 400 ? `${source} ${status}` : `${server} openapi problem`;
          this.addBody(name, document, answer);
        }
      }
    }
  }

  private addBody(source: string, document: Schema, body: unknown): void {
    for (const [, { schema }] of entriesOf(resolved(document, body)["content"])) {
      this.addSchema(source, document, schema, "");
    }
  }

  private addSchema(source: string, document: Schema, given: unknown, path: string): void {
    if (typeof given !== "object" || given === null) return;
    const schema = resolved(document, given);
    for (const value of (schema["enum"] ?? []) as unknown[]) {
      if (value !== null) this.add(`${source} ${path} = ${value}`);
    }
    for (const [name, inner] of entriesOf(schema["properties"])) {
      this.add(`${source} ${path}.${name}`);
      this.addSchema(source, document, inner, `${path}.${name}`);
    }
    this.addSchema(source, document, schema["items"], `${path}[]`);
    this.addSchema(source, document, schema["additionalProperties"], `${path}.*`);
    for (const inner of ["oneOf", "anyOf", "allOf"].flatMap((kind) => schema[kind] ?? [])) {
      this.addSchema(source, document, inner, path);
    }
  }

  has(name: string): boolean {
    return this.found.has(name);
  }

  list(): string[] {
    return [...this.found].toSorted();
  }
}

type Schema = Readonly<Record<string, unknown>>;

function entriesOf(value: unknown): [string, Schema][] {
  return Object.entries((value ?? {}) as Record<string, Schema>);
}

function resolved(document: Schema, given: unknown): Schema {
  const schema = (given ?? {}) as Schema;
  if (typeof schema["$ref"] !== "string") return schema;
  return schema["$ref"].split("/").slice(1).reduce((at, name) => at[name] as Schema, document);
}
