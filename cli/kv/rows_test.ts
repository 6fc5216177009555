/** Tests how `kv load` reads CSV and JSON lines. */
import { deepEqual, equal, match, throws } from "node:assert/strict";
import * as fc from "fast-check";
import { readerOf } from "./load.ts";

/** Returns `[line, key, value]` for each good row, and `[line, reason]` for each bad one. */
function read(text, columns = { key: "id" }) {
  const reader = readerOf(text, columns, () => {});
  const rows = [];
  reader.scan((row, entry) => {
    if (typeof entry === "string") return void rows.push([row.line, entry]);
    deepEqual(reader.entryAt(row), entry);
    rows.push([row.line, entry.key, entry.value]);
  });
  return rows;
}

Deno.test("kv load: any cells come back unchanged, with their lines, however they are saved", async () => {
  const cell = fc.string({ unit: fc.constantFrom(...'07a #é,;|\t"\r\n\ufeff'), maxLength: 5 });
  const key = fc.oneof(
    fc.constantFrom("007", "max", "#tag", "Total"),
    cell.map((each) => `${each}k`),
  );
  const format = fc.record({
    delimiter: fc.constantFrom(",", ";", "\t", "|"),
    newline: fc.constantFrom("\n", "\r\n", "\r"),
    title: fc.constantFrom("", "Users, by id and name", '"Users" of the shop', "sep=;"),
    quotesAll: fc.boolean(),
    hasEmptyRows: fc.boolean(),
    hasLastEnd: fc.boolean(),
  });
  await fc.assert(
    fc.property(fc.array(fc.tuple(cell, key, cell)), format, (rows, saved) => {
      const { delimiter, newline, title, quotesAll, hasEmptyRows, hasLastEnd } = saved;
      const written = (each) =>
        quotesAll || /^"|[\r\n]/.test(each) || each.includes(delimiter)
          ? `"${each.replaceAll('"', '""')}"`
          : each;
      let text = `${title}${newline}${["b", "id", "2"].map(written).join(delimiter)}`;
      const expected = rows.map((row) => {
        text += hasEmptyRows ? `${newline}${delimiter}${newline}${newline}` : newline;
        const line = text.split(newline.at(-1)).length;
        text += row.map(written).join(delimiter);
        const [b, id, two] = row.map((each) => JSON.stringify(each));
        return [line, row[1], `{"b":${b},"id":${id},"2":${two}}`];
      });
      deepEqual(read(hasLastEnd ? text + newline : text), expected);
    }),
    { numRuns: 1_000 },
  );
});

Deno.test("kv load: a bad row of CSV is named, and takes no other row with it", () => {
  const lines = [
    "id,v",
    '1,"open',
    "2,b",
    '3,"a"b',
    "4",
    "5,a,b",
    "id,v",
    '6,"x',
    'y"',
    '7,"',
    "8,c",
  ];
  const quote = "a quote is not closed, or text follows a closing quote";
  deepEqual(read(lines.join("\r\n"), { key: "id", value: "v" }), [
    [2, quote],
    [3, "2", "b"],
    [4, quote],
    [5, "it has 1 cell, but the header on line 1 names 2"],
    [6, "it has 3 cells, but the header on line 1 names 2"],
    [7, "it repeats the header"],
    [8, quote],
    [9, "it has 1 cell, but the header on line 1 names 2"],
    [10, quote],
    [11, "8", "c"],
  ]);
});

function notesOf(text) {
  const notes = [];
  readerOf(text, { key: "id" }, (note) => notes.push(note)).scan(() => {});
  return notes.join();
}

Deno.test("kv load: quotes that seem to join rows get one warning", () => {
  const joined = {
    'id\tv\n1\t"a\n2\tb\n3\t12"\n': "2 to 4",
    'id\tv\t\r\n1\t"a\r\n\r\nragged\r\n3\t12"\r\n': "2 to 5",
    'id\t"v\n1\t12"\n2\tb': "1 to 2",
    'id;v;w\n1;"a\n2;b";c\n3;"a;\nb";c': "2 to 3, 4 to 5",
    'id,v\n1,"a\n2,b\n3",c\n': "2 to 4",
  };
  for (const [text, lines] of Object.entries(joined)) {
    match(notesOf(text), new RegExp(`^warning: .*: lines ${lines}$`));
  }
  equal(notesOf('id\tv\n1\t"a\nb"\n2\t"c\td"'), "");
  equal(notesOf('id,v\n1,"Smith, Ann\nOslo, Norway"'), "");
});

Deno.test("kv load: a row in the middle of a table is not taken for its header", () => {
  throws(
    () => read("Languages\n\nID,Name,Note\nen,English,\nid,Indonesian,\nit,Italian,x"),
    /line 5 has 'id', but .* data below line 3, which has: ID, Name, Note.* remove the lines above/,
  );
  throws(
    () => read(`code,name\n${"en,English\n".repeat(19)}id,Indonesian`),
    /line 21 has 'id', but .* data below line 1, which has: code, name/,
  );
  for (const table of ["ID,Name,\nen,English\nid,Indonesian", "ID,Name\nen,English,\nid,Indo,"]) {
    throws(() => read(table), /line 3 has 'id'/);
  }
  throws(() => read("ID\nen\nid\nit"), /line 3 has 'id'/);
  throws(() => read("code,state\nID,Idaho"), /no column 'id'. Line 1 has: code, state/);
  for (const title of ["ID\n", "ID,\n", "By,Ann\n".repeat(19), "# a comment,\n".repeat(50)]) {
    equal(read(`${title}id,v\n1,a`).length, 1);
  }
  match(notesOf("Users\nSorted by;id\nid;v\n1;a"), /line 2, and has: Sorted by, id/);
});

Deno.test("kv load: another row or separator that would give a header gets a warning", () => {
  const doubts = {
    "Sorted by,id\n\nid,name\n1,Ada": "3 .*: id, name",
    "id,,\nAs of May,,\nid,name,code\n1,Ada,x": "3 .*: id, name, code",
    "id\nid;name\n1;Ada": "2 .*: id, name",
    "id;ref (type,id,rev)\n1;doc,77,2": "1 .*: id, ref",
  };
  for (const [text, other] of Object.entries(doubts)) {
    match(notesOf(text), new RegExp(`^warning: line 1 is taken as the header.* line ${other}`));
  }
  match(notesOf("Sorted by,id\nid,name\n1,Ada"), /delete any keys .* then load/);
  const notes = [];
  const columns = { key: "id", value: "name" };
  throws(() => readerOf("Sorted by,id\nid,name", columns, (note) => notes.push(note)), /no column/);
  match(notes.join(), /line 2 can be read as: id, name/);
  equal(read("id,name\nid,Indonesian").length, 1);
  for (const text of ["id\t\n1", "id,v\nid,v", `id,v\n${"en,English\n".repeat(20)}id,Indonesian`]) {
    equal(notesOf(text), "");
  }
});

Deno.test("kv load: columns without a name, and mixed line ends", () => {
  deepEqual(read(",id, __proto__ ,\r\n0,a,b,\n,c,d\r\r\n1,e,Smith, John"), [
    [2, "a", '{"":"0","id":"a","__proto__":"b"}'],
    [3, "c", '{"id":"c","__proto__":"d"}'],
    [4, "it has 4 cells, but the header on line 1 names 3"],
  ]);
  deepEqual(read(",,id\n,,a\n1,2,b"), [
    [2, "a", '{"id":"a"}'],
    [3, "it has several cells whose columns have no name on line 1"],
  ]);
});

Deno.test("kv load: a JSON line and its numbers keep their text", () => {
  const big = '{"id": 12345678901234567891, "v": {"n": 1.50}, "tags": ["a","id","b"]} ';
  const lines = [
    "cut off}",
    big,
    "",
    '{"id":"007","v":"\\u00e9"}',
    "[1]",
    '{"id":null}',
    '{"ID":1}',
  ];
  deepEqual(read(lines.join("\r\n")), [
    [1, "it is not a JSON object"],
    [2, "12345678901234567891", big],
    [4, "007", lines[3]],
    [5, "it is not a JSON object"],
    [6, "its field 'id' is not a string or a number"],
    [7, "it has no field 'id'"],
  ]);
  deepEqual(read([big, lines[3], '{"id":1}'].join("\n"), { key: "id", value: "v" }), [
    [1, "12345678901234567891", '{"n":1.50}'],
    [2, "007", "é"],
    [3, "it has no field 'v'"],
  ]);
  equal(read('id,v\n1,"\n{""id"":2}"\n{"id":3},x').length, 2, "JSON below a header is a cell");
});

Deno.test("kv load: a file that does not fit the flags is refused, with the cause", () => {
  throws(
    () => read("Users\nids;name\n1;a"),
    /no column 'id'. Line 2 has: ids, name. Did you mean 'ids'/,
  );
  const slips = [
    "Staff,,\nID,a,b\n1,2,3",
    "\nID;a\n2;Meier, Schulz, Co",
    "\nID,a,optional\n1,2\n3,4",
    "\nID,a,\n1,2\n3,4",
    "\nID,a,,\n1,2,,\n,,,stray",
  ];
  for (const text of slips) {
    throws(() => read(text), /Line 2 has: ID, a.* Did you mean 'ID'/);
  }
  throws(() => read("ID,v\n1,a\0b\n\0\0"), /Did you mean 'ID'/);
  throws(() => read(",year,amount\n0,1,2"), /amount\.$/);
  throws(() => read("id,name\n1,a", { key: "id", value: "city" }), /no column 'city'/);
  throws(() => read("id,name,name\n1,a,b"), /two columns 'name'/);
  deepEqual(read("id,name,name,v\n1,a,b,c", { key: "id", value: "v" }), [[2, "1", "c"]]);
  for (const json of ['[{"id":1}]', '[\n  {"id":1},\n  {"id":2}\n]', '{\n  "id": 1\n}']) {
    throws(() => read(json), /one object on each line/);
  }
  throws(() => read("\n \n"), /no rows/);
  for (const misread of ["\0i\0d\0\n\0", "\rT,\0i\0d\0\n\0", '\0{\0"\0i\0d\0"\0']) {
    throws(() => read(misread), /NUL characters.* in UTF-8/);
  }
});
