/** The table of the error codes that a node can send. */
import { KINDS } from "../../lib/node_api/problem_kinds.ts";
import { type NodeProblemCode, PROBLEM_CODES } from "../../nodes/http/problems.ts";
import { markdownTable } from "./markdown_table.ts";

interface Explanation {
  /** What the manual adds to the problem's title, which is the first sentence of the cause. */
  readonly cause?: string;
  readonly remedy: string;
}

const COLUMNS = ["status", "code", "cause", "remedy"];

const EXPLANATIONS: Readonly<Record<NodeProblemCode, Explanation>> = {
  "invalid": {
    remedy: "Correct the key, parameter, header, context or body that `detail` names.",
  },
  "unauthorized": {
    remedy:
      "Send the [credential](security.md) that the route needs, as `Authorization: Bearer …`.",
  },
  "forbidden-host": {
    cause: "A node that listens on loopback checks this header, to stop DNS rebinding.",
    remedy: "Address the node as `localhost`, by a loopback address, or by the host of its URL.",
  },
  "faults-not-allowed": { remedy: "To inject faults, start the node with `--allow-faults`." },
  "listing-not-allowed": {
    remedy: "Send the cluster's secret with the listing, or start the node with `--list-keys`.",
  },
  "not-found": {
    cause: "The node has no route with the request's path.",
    remedy: "Look the path up at the node's `/docs`.",
  },
  "absent": {
    remedy:
      "If the 404 has an `X-Dynamo-Context`, send that context with your next put of the key.",
  },
  "unknown-plan": {
    cause: "Only the node that made a membership plan knows that plan.",
    remedy: "Commit the plan at the node that made it, or make a new plan.",
  },
  "method-not-allowed": { remedy: "Use a method that the answer's `Allow` header lists." },
  "too-slow": {
    cause: "A batch also ends with this code if the client does not read its answers.",
    remedy: "Send the body, and read a batch's answers, within the [time limits](#limits).",
  },
  "ring-moved": { remedy: "Make a new plan for the membership change, and commit that plan." },
  "act-refused": { remedy: "Read `detail`, which says what prevents the membership change." },
  "too-many-siblings": {
    remedy: "Read the key, merge its values, and put the result with the context of that read.",
  },
  "too-large": { remedy: "Split the value or the batch, to stay within the [limits](#limits)." },
  "unsupported-media-type": {
    remedy: "Send the body without a `Content-Encoding`, and a batch as `application/x-ndjson`.",
  },
  "wrong-owner": {
    cause: "The key's owners changed during the request.",
    remedy: "Send the request again.",
  },
  "internal": {
    cause: "The node has a defect.",
    remedy: "Find the answer's `X-Request-Id` in the node's log, and report the logged error.",
  },
  "unknown-method": {
    cause: "The peer runs an earlier release.",
    remedy: "Finish the upgrade of all nodes.",
  },
  "hints-full": {
    cause: "A stand-in has reached `--hints-max`.",
    remedy: "Start the members that are down, so that their hints can be delivered.",
  },
  "quorum-not-met": {
    cause: "The fields `needed` and `got` count the replicas, and `unreachable` lists those that " +
      "failed or did not answer.",
    remedy: "Try another node. Before you repeat a write, [check `definite`](#when-a-write-fails).",
  },
  "overloaded": {
    cause: "One of its [limits](#limits) has been reached.",
    remedy: "Send the request again later, or to another node.",
  },
  "storage-failed": {
    cause: "A full disk has this code too.",
    remedy: "Send the request to another node, and [repair the disk](recovery-reference.md#disks).",
  },
  "record-damaged": {
    remedy: "Wait for another owner to repair the record. If no owner has a readable copy, put, " +
      "delete or import the key.",
  },
  "recovering": {
    remedy: "Send the request again later. If `detail` says that the recovery waits for members " +
      "that are down, start those members.",
  },
  "range-lost": {
    cause: "In [such a range](recovery-reference.md#lost-ranges-and-ranges-in-doubt), this code " +
      "answers a get that finds no value, and a delete without a context. In a lost range, it " +
      "also answers a listing.",
    remedy: "Follow the advice of `dynamo admin status`. To delete a key meanwhile, send the " +
      "context of a get that found the key.",
  },
  "too-late": {
    cause: "The request was delayed on its way from one node to another.",
    remedy: "Send the request again. Before you repeat a write, " +
      "[check `definite`](#when-a-write-fails).",
  },
  "removed": { remedy: "Send the request to a node that is still a member." },
  "not-ready": {
    cause: "For example, the node is starting, is stopping, or is claimed by another cluster. A " +
      "write also gets this code from " +
      "[a node that is turned away](#writes-at-a-node-that-is-turned-away).",
    remedy: "Send the request to another node.",
  },
  "too-many-keys": {
    cause: "Only a put of a new key is refused.",
    remedy:
      "Let [tombstones go](choosing.md#deleted-keys) if `detail` names them. Otherwise restart " +
      "the node with [a higher `--keys-max`](choosing.md#memory-and-disk), or add nodes.",
  },
};

/** Returns a row for each code, in the order of the HTTP statuses. */
export function errorCodesTable(): string {
  const codes = PROBLEM_CODES.toSorted((a, b) => KINDS[a].status - KINDS[b].status);
  return markdownTable(COLUMNS, codes.map(cellsOf));
}

function cellsOf(code: NodeProblemCode): string[] {
  const { status, title } = KINDS[code];
  const { cause, remedy } = EXPLANATIONS[code];
  const causeCell = cause === undefined ? `${title}.` : `${title}. ${cause}`;
  return [`${status}`, `\`${code}\``, causeCell, remedy];
}
