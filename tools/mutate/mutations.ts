/**
 * Generates mutations, the small mistakes that a program could contain: a wrong operator, a missing
 * statement, a bound that is off by one (DeMillo, Lipton and Sayward, 1978).
 *
 * Each mutation replaces one span of a file's text, so a mutated file reads like the original with
 * one mistake in it. Types, imports and messages are left alone. So are asserts, because a missing
 * assert changes nothing unless there is a mistake elsewhere.
 */
import { parse } from "@babel/parser";

/** One mutation of one file. */
export interface Mutation {
  /** The offsets of the replaced text, in UTF-16 code units. */
  readonly start: number;
  readonly end: number;
  readonly replacement: string;
  /** The number of the line in which the mutation starts, counted from 1. */
  readonly line: number;
  /** The whole expression or statement that the mutation changes. */
  readonly host: Host;
}

interface Host {
  readonly start: number;
  readonly end: number;
  readonly isStatement: boolean;
}

/** A mutation with the id by which it is switched on at run time; see {@link switched}. */
interface Mistake {
  readonly id: number;
  readonly mutation: Mutation;
}

/** A node of the syntax tree, with types for only the fields that are read here. */
interface SyntaxNode {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly loc: { readonly start: { readonly line: number } };
  readonly [field: string]: unknown;
}

type Replacement = Pick<Mutation, "start" | "end" | "replacement">;

/** The wrong operator that a mutation puts in place of each operator. */
const WRONG_OPERATORS: { readonly [operator: string]: string } = {
  "+": "-",
  "-": "+",
  "*": "/",
  "/": "*",
  "%": "*",
  "<": "<=",
  "<=": "<",
  ">": ">=",
  ">=": ">",
  "===": "!==",
  "!==": "===",
  "&&": "||",
  "||": "&&",
  "??": "&&",
  "&": "|",
  "|": "&",
  "^": "|",
  "<<": ">>",
  ">>": "<<",
  ">>>": "<<",
  "+=": "-=",
  "-=": "+=",
  "++": "--",
  "--": "++",
};

/** The kinds of statements that a mutation may remove. */
const STATEMENTS = new Set([
  "ExpressionStatement",
  "IfStatement",
  "ForOfStatement",
  "ReturnStatement",
  "ContinueStatement",
  "BreakStatement",
  "ThrowStatement",
]);

const isNode = (value: unknown): value is SyntaxNode =>
  typeof value === "object" && value !== null && typeof (value as SyntaxNode).type === "string";

/** Returns every mutation of a TypeScript source, in the order of the text. */
export function mutationsOf(text: string): Mutation[] {
  const file = parse(text, { sourceType: "module", plugins: ["typescript"] });
  const found: Mutation[] = [];
  const lastBreaks = new Set<SyntaxNode | undefined>();
  const visit = (node: SyntaxNode) => {
    lastBreaks.add(lastBreakOf(node));
    if (isLeftAlone(node) || lastBreaks.has(node)) return;
    for (const replacement of replacementsOf(node, text)) {
      const host = { start: node.start, end: node.end, isStatement: STATEMENTS.has(node.type) };
      found.push({ ...replacement, line: lineAt(text, replacement.start), host });
    }
    if (isNegative(node)) return;
    for (const [field, value] of Object.entries(node)) {
      // The name of a property is not an expression, so it is not mutated.
      if (field === "key" && node["computed"] !== true) continue;
      if (isNode(value)) visit(value);
      else if (Array.isArray(value)) value.filter(isNode).forEach(visit);
    }
  };
  visit(file.program as unknown as SyntaxNode);
  return found.toSorted((a, b) => a.start - b.start || a.end - b.end);
}

/** Applies one mutation to the text that it was found in. */
export function mutated(text: string, { start, end, replacement }: Mutation): string {
  return text.slice(0, start) + replacement + text.slice(end);
}

/**
 * Returns the text with all these mutations in it, each behind a switch: a mutation is active only
 * while `$mistake(id)` returns true. So one process can try them all (Untch, Offutt and Harrold,
 * 1993).
 */
export function switched(text: string, mistakes: readonly Mistake[]): string {
  const outerFirst = mistakes.toSorted(({ mutation: a }, { mutation: b }) =>
    a.host.start - b.host.start || b.host.end - a.host.end
  );
  return switchedPart(text, { start: 0, end: text.length }, outerFirst);
}

function switchedPart(
  text: string,
  part: Pick<Host, "start" | "end">,
  mistakes: readonly Mistake[],
): string {
  let result = "";
  let at = part.start;
  for (let i = 0; i < mistakes.length;) {
    const { id, mutation } = mistakes[i] as Mistake;
    const { start, end, isStatement } = mutation.host;
    const past = mistakes.findIndex((other) => other.mutation.host.start >= end);
    const next = past === -1 ? mistakes.length : past;
    const right = switchedPart(text, mutation.host, mistakes.slice(i + 1, next));
    const wrong = text.slice(start, mutation.start) + mutation.replacement +
      text.slice(mutation.end, end);
    result += text.slice(at, start);
    result += isStatement
      ? `{ if ($mistake(${id})) ${wrong} else ${right} }`
      : `($mistake(${id}) ? (${wrong}) : (${right}))`;
    at = end;
    i = next;
  }
  return result + text.slice(at, part.end);
}

/** True for a negative literal such as `-1`. Only its sign is mutated, not its digits. */
function isNegative(node: SyntaxNode): boolean {
  const argument = node["argument"];
  return node["operator"] === "-" && isNode(argument) && argument.type === "NumericLiteral";
}

/**
 * Returns the `break` at the very end of a switch, if there is one. Removing that would change
 * nothing.
 */
function lastBreakOf(node: SyntaxNode): SyntaxNode | undefined {
  const cases = node["cases"] as readonly SyntaxNode[] | undefined;
  const statements = cases?.at(-1)?.["consequent"] as readonly SyntaxNode[] | undefined;
  const last = statements?.at(-1);
  return last?.type === "BreakStatement" ? last : undefined;
}

function isLeftAlone(node: SyntaxNode): boolean {
  if (node.type.startsWith("TS")) {
    // `x as T`, `x!` and parameter properties contain values, so they are visited. Other TypeScript
    // nodes are only types.
    return !["TSAsExpression", "TSNonNullExpression", "TSParameterProperty"].includes(node.type);
  }
  if (node.type === "ImportDeclaration") return true;
  const callee = node.type === "CallExpression" ? node["callee"] as SyntaxNode : null;
  return callee?.["name"] === "assert";
}

function replacementsOf(node: SyntaxNode, text: string): Replacement[] {
  const all = (replacement: string) => [{ start: node.start, end: node.end, replacement }];
  if (STATEMENTS.has(node.type)) return isAssertion(node) ? [] : all(";");
  switch (node.type) {
    case "BinaryExpression":
    case "LogicalExpression":
    case "AssignmentExpression":
      return withWrongOperator(node, text);
    case "UpdateExpression": {
      const operator = node["operator"] as string;
      const code = text.slice(node.start, node.end);
      return all(code.replace(operator, WRONG_OPERATORS[operator] as string));
    }
    case "UnaryExpression":
      // `!a` becomes `a`, and `-1` becomes `1`.
      return ["!", "-"].includes(node["operator"] as string)
        ? all(textOf(node["argument"] as SyntaxNode, text))
        : [];
    case "ConditionalExpression": {
      const test = node["test"] as SyntaxNode;
      return [{ start: test.start, end: test.end, replacement: `!(${textOf(test, text)})` }];
    }
    case "BooleanLiteral":
      return all(`${node["value"] !== true}`);
    case "NumericLiteral":
      // Only the sign of a comparator's result matters, so its 1 becomes 0. A 2 would behave the
      // same.
      return all(`${isSign(text, node.start) ? 0 : node["value"] as number + 1}`);
    default:
      return [];
  }
}

/**
 * Returns the mutation that replaces the operator between the expression's two operands, if there
 * is one.
 */
function withWrongOperator(node: SyntaxNode, text: string): Replacement[] {
  const operator = node["operator"] as string;
  const mistaken = WRONG_OPERATORS[operator];
  if (mistaken === undefined) return [];
  const left = node["left"] as SyntaxNode;
  const start = text.indexOf(operator, left.end);
  // `??` cannot be mixed with `&&` without parentheses, so the mutated expression gets them.
  if (operator === "??") {
    const right = textOf(node["right"] as SyntaxNode, text);
    return [{
      start: node.start,
      end: node.end,
      replacement: `((${textOf(left, text)}) && (${right}))`,
    }];
  }
  if (node.type === "LogicalExpression") {
    const right = textOf(node["right"] as SyntaxNode, text);
    return [{
      start: node.start,
      end: node.end,
      replacement: `((${textOf(left, text)}) ${mistaken} (${right}))`,
    }];
  }
  return [{ start, end: start + operator.length, replacement: mistaken }];
}

/**
 * True if the number at `start` is the positive 1 in a comparator: `a < b ? -1 : 1`, or
 * `a < b ? -1 : a > b ? 1 : 0`.
 */
function isSign(text: string, start: number): boolean {
  return /\? -1 : ([^?:]+ \? )?$/.test(text.slice(Math.max(0, start - 200), start));
}

function isAssertion(statement: SyntaxNode): boolean {
  const expression = statement["expression"];
  return isNode(expression) && isLeftAlone(expression);
}

const textOf = (node: SyntaxNode, text: string) => text.slice(node.start, node.end);

function lineAt(text: string, offset: number): number {
  let line = 1;
  for (let at = text.indexOf("\n"); at !== -1 && at < offset; at = text.indexOf("\n", at + 1)) {
    line++;
  }
  return line;
}
