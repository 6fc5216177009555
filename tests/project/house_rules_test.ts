/**
 * House rules about the text of files: banned calls and forbidden content. CONTRIBUTING.md gives the
 * reasons. `structure_test.ts` has the rules about imports and exports.
 */
import assert from "node:assert/strict";
import { join, posix, relative } from "node:path";
import { COMMANDS } from "../../cli/dynamo/commands.ts";
import { filesBelow, PROJECT, type Source, sources } from "../support/sources.ts";

const LINES_MAX = 450;

function violations(
  files: readonly Source[],
  pattern: RegExp,
  among: (source: Source) => boolean,
): string[] {
  return files.filter(among).flatMap(({ path, code }) =>
    code.split("\n").flatMap((line, i) =>
      pattern.test(line) ? [`${path}:${i + 1}: ${line.trim()}`] : []
    )
  );
}

const CORE = (source: Source) =>
  !source.isTest && /^lib\/(dynamo\/|config\/|faults\/|simulation\/|copy_fields)/.test(source.path);
const LIB = (source: Source) => !source.isTest && source.path.startsWith("lib/");

Deno.test("house: the only dependency of the core is a hash", async () => {
  const packages = (await sources())
    .filter(({ path, isTest }) => path.startsWith("lib/dynamo/") && !isTest)
    .flatMap(({ path, code }) =>
      [...code.matchAll(/from\s+"([^.][^"]*)"/g)].map((found) => `${path}: ${found[1]}`)
    )
    .filter((found) => !found.endsWith(": js-md5"));
  assert.deepEqual(packages, []);
});

Deno.test("house: the core and the simulator use no clock, randomness or waiting of the platform", async () => {
  const files = await sources();
  assert.ok(files.filter(CORE).length > 20, "the rule must apply to some files");
  const banned =
    /\b(Date\.now|performance\.now|Math\.random|setTimeout|setInterval|queueMicrotask|await|async|crypto\.subtle)\b/;
  assert.deepEqual(violations(files, banned, CORE), []);
});

Deno.test("house: lib runs everywhere: no Deno, Node or DOM API", async () => {
  const files = await sources();
  assert.deepEqual(violations(files, /\bDeno\.|from "node:|\bdocument\.|\bwindow\./, LIB), []);
});

Deno.test("house: a decoder of a stream keeps U+FEFF, which Deno drops also in the middle", async () => {
  const decodesStream = ({ code, isTest }: Source) =>
    !isTest && /TextDecoderStream|stream: true/.test(code);
  const files = await sources();
  assert.ok(files.filter(decodesStream).length > 3, "the rule must apply to some files");
  assert.deepEqual(violations(files, /new TextDecoder(?!.*ignoreBOM: true)/, decodesStream), []);
});

Deno.test("house: no test is skipped or focused", async () => {
  const files = await sources();
  const banned = /\b(ignore|only):\s*true|\b(test|it|describe)\.(skip|only|ignore)\b/;
  assert.deepEqual(violations(files, banned, (source) => source.isTest), []);
});

Deno.test("house: every property is awaited, or its test would end before it is checked", async () => {
  const files = await sources();
  const hasProperty = ({ code }: Source) => /\bfc\.assert\(/.test(code);
  assert.ok(files.filter(hasProperty).length > 20, "the rule must apply to some files");
  assert.deepEqual(violations(files, /(?<!await )\bfc\.assert\(/, hasProperty), []);
  const otherImport = /(?<!^import \* as fc )from\s"fast-check"/;
  assert.deepEqual(violations(files, otherImport, () => true), []);
});

Deno.test("house: no suppression of the compiler or the linter without a reason", async () => {
  const files = (await sources()).filter(({ path }) =>
    path !== "tests/project/house_rules_test.ts"
  );
  const unexplained = files.flatMap(({ path, text }) =>
    text.split("\n").flatMap((line, i) => {
      const silenced = /@ts-(ignore|nocheck|expect-error)|(deno|eslint)-lint-ignore/;
      return silenced.test(line) && !/--\s\S|@ts-expect-error\s+\S/.test(line)
        ? [`${path}:${i + 1}: ${line.trim()}`]
        : [];
    })
  );
  assert.deepEqual(unexplained, []);
  assert.deepEqual(violations(files, /\bas any\b|<any>/, () => true), []);
});

Deno.test("house: no selector makes a browser style the whole page anew at every small change", async () => {
  const sheets: string[] = [];
  for await (const file of filesBelow(join(PROJECT, "static"))) {
    if (!file.endsWith(".css")) continue;
    const rules = (await Deno.readTextFile(file)).replaceAll(/\/\*.*?\*\//gs, "");
    assert.doesNotMatch(rules, /:has\(|[+~] \*/, relative(PROJECT, file));
    sheets.push(file);
  }
  assert.ok(sheets.length > 5, "the rule must apply to some files");
});

Deno.test("house: all packages come from npm, with pinned versions", async () => {
  const { imports, scopes } = JSON.parse(await Deno.readTextFile(join(PROJECT, "deno.json")));
  for (const [name, target] of Object.entries<string>({ ...imports, ...scopes["./"] })) {
    if (target.startsWith("./tests/")) continue;
    assert.match(target, /^npm:\/?(@[\w.-]+\/)?[\w.-]+@\d+\.\d+\.\d+/, `${name} is pinned`);
  }
  const files = await sources();
  assert.deepEqual(
    violations(files, /from "(jsr:|https?:)|import\("(jsr:|https?:)/, () => true),
    [],
  );
});

/**
 * Private names that have been retired; docs/glossary.md has the usual terms. Matching is
 * case-sensitive.
 */
const RETIRED = [
  "parcels?|Parcels?|Post|sabotage|Sabotage|PlantedBug|bugNamed|BUGS",
  "leftovers?|Leftovers?|LeftoverCall|dialogue|Dialogue|Outcomes|MomentHeap",
  "takeovers?|Takeovers?|handover|Handover|stewards?|stewardOf|leavers?|Leavers?|joiners?",
  "stretch(es)?|Stretch|stretches(Of|At)|standings?|Standings?|onStanding",
  "outsiders?|AdmissionError|participants?|Participants?",
  "complaints?|complain|complaintAbout\\w*|NodeKeeper|weigh|rosters?|Rosters?|proven",
].join("|");

Deno.test("house: no retired name is used", async () => {
  const retired = new RegExp(`(?<![\\w$])(${RETIRED})(?![\\w$])`);
  const files = (await sources()).filter(({ path }) => path !== "tests/project/house_rules_test.ts")
    // The migration is exempt, because stored data of format 1 contains some retired names.
    .filter(({ path }) => !path.startsWith("nodes/storage/migration/format1_"));
  assert.deepEqual(violations(files, retired, () => true), []);
});

/**
 * Phrases that are retired everywhere, including comments and docs. The usual term is "CPU time".
 */
const RETIRED_PHRASES = /processor[\s*/]+time/i;

Deno.test("house: no retired phrase is used", async () => {
  const wrong: string[] = [];
  for await (const file of filesBelow(PROJECT)) {
    if (!/\.(tsx?|md|svg)$/.test(file)) continue;
    const found = RETIRED_PHRASES.exec(await Deno.readTextFile(file));
    if (found !== null) wrong.push(`${relative(PROJECT, file)}: ${found[0]}`);
  }
  assert.deepEqual(wrong, []);
});

/**
 * Matches a file name, but not the end of a URL, of a pattern such as `*_test.ts`, or of a longer
 * name.
 */
const FILE_NAME = /(?<![\w./*>[\]-])[\w.][\w./[\]-]*\.(?:tsx?|md)\b/g;
/**
 * Matches file names that need not exist: placeholders, and examples of the files that students
 * hand in.
 */
const EXAMPLE_NAME = /\bNAME\.|^cli\/grade\/.*: .*quorum/;

Deno.test("house: every source file or page that a comment names exists", async () => {
  const files = (await Array.fromAsync(filesBelow(PROJECT)))
    .map((file) => `/${relative(PROJECT, file).replaceAll("\\", "/")}`);
  const named = (await sources()).flatMap(({ path, text }) =>
    (text.match(/(?<=^|[\s{])(\/\*[^]*?\*\/|\/\/.*)/g)?.join("\n").match(FILE_NAME) ?? [])
      .map((name) => ({ path, name }))
  );
  assert.ok(named.length > 100, "the rule must apply to some comments");
  // A name is the end of a path, or starts with `../` and is relative to the comment's file.
  const missing = named.filter(({ path, name }) => {
    const end = posix.join("/", name.startsWith("../") ? posix.dirname(path) : "", name);
    return !files.some((file) => file.endsWith(end));
  }).map(({ path, name }) => `${path}: ${name}`);
  assert.deepEqual(missing.filter((each) => !EXAMPLE_NAME.test(each)), []);
});

/**
 * Matches a hard-coded command line. Either form would be wrong somewhere: a clone has only `deno
 * task`, and the package only `dynamo`.
 */
const COMMAND = new RegExp(`deno\\s+task\\b|\\bdynamo\\s+(${Object.keys(COMMANDS).join("|")})\\b`);
const NAMES_COMMANDS = ["lib/text/command.ts", "cli/dynamo.ts"];

Deno.test("house: what ships names a command only through commandLine", async () => {
  const texts = (await sources())
    .filter(({ path, isTest }) => !isTest && !path.startsWith("tools/"))
    .filter(({ path }) => !NAMES_COMMANDS.includes(path))
    .map(({ path, code }) => ({ path, code }));
  for await (const file of filesBelow(join(PROJECT, "static"))) {
    texts.push({ path: relative(PROJECT, file), code: await Deno.readTextFile(file) });
  }
  assert.ok(texts.some(({ path }) => path.includes("lessons")), "the rule must apply to data");
  const wrong = texts.filter(({ code }) => COMMAND.test(code))
    .map(({ path, code }) => `${path}: ${COMMAND.exec(code)?.[0]}`);
  assert.deepEqual(wrong, []);
});

Deno.test("house: no spread of an object literal, which only avoids line breaks", async () => {
  assert.deepEqual(violations(await sources(), /\.\.\.\{ *\w/, () => true), []);
});

Deno.test(`house: files have at most ${LINES_MAX} lines`, async () => {
  const long = (await sources())
    .map(({ path, text }) => ({ path, lines: text.split("\n").length }))
    .filter(({ lines }) => lines > LINES_MAX);
  assert.deepEqual(long, []);
});

Deno.test("house: no machine paths, registry hosts, open tasks or conflict markers in any file", async () => {
  const wrong: string[] = [];
  for await (const file of filesBelow(PROJECT)) {
    const path = relative(PROJECT, file);
    if (!/\.(tsx?|md|json|lock|css|txt|ya?ml)$|^\.ci\//.test(path)) continue;
    if (path === join("tests", "project", "house_rules_test.ts")) continue;
    const text = await Deno.readTextFile(file);
    text.split("\n").forEach((line, i) => {
      const local = /\/(home|root|work)\/[a-z]|registry\.npmjs|\/\/registry\.|\.\.\/shared\//;
      if (local.test(line) || /\b(TODO|FIXME|XXX)\b|<{7} /.test(line)) {
        wrong.push(`${path}:${i + 1}: ${line.trim().slice(0, 120)}`);
      }
    });
  }
  assert.deepEqual(wrong, []);
});
