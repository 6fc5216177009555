/** Builds a coordinator's errors for a get, put or delete that does not meet its quorum. */
import type { DynamoError } from "../types/errors.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import type { GetCoordinator, ReadPurpose } from "./get_coordinator.ts";
import type { PutCoordinator } from "./put_coordinator.ts";

/**
 * The error message of a read that lacks its quorum gives the reasons of at most `RECOVERIES_TOLD`
 * recovering or full replicas, and cuts each reason off after `REASON_MAX` characters.
 */
const RECOVERIES_TOLD = 3;
const REASON_MAX = 300;
const BLIND_DELETE_RULE = "A delete without a context needs R owners, unless it gives pr";

/**
 * Returns the error for a write with too few acknowledgements. The error is never `definite`,
 * because any replica that was sent the write may have stored it.
 */
export function writeFailure(put: PutCoordinator): DynamoError {
  if (put.ownError !== null && put.responses.answered === 0) return put.ownError;
  const { needed, got, reason } = shortfallOf(put);
  return {
    code: "quorum-not-met",
    message: `${reason}: '${put.key}' may have been written on some replicas`,
    definite: false,
    needed,
    got,
    unreachable: put.responses.missing(),
  };
}

function shortfallOf(put: PutCoordinator): { needed: number; got: number; reason: string } {
  const { answered, answeredPrimaries } = put.responses;
  const { w, pw } = put.options;
  // A write can fail because PW is out of reach while W is not. The error then names PW.
  if (answered < w && !put.lacksPrimaries) {
    return { needed: w, got: answered, reason: tooFew(answered, w, "acknowledgement", `W=${w}`) };
  }
  if (answeredPrimaries < pw) {
    const reason = tooFew(answeredPrimaries, pw, "acknowledgement", `PW=${pw}`, "from primaries");
    return { needed: pw, got: answeredPrimaries, reason };
  }
  const reason = "The coordinator's own commit did not end in time";
  return { needed: answered + 1, got: answered, reason };
}

/** Returns the error for a read that cannot rule out values on a missing disk. */
export function rangeLost(key: string, purpose: ReadPurpose): DynamoError {
  const what = purpose === "get"
    ? `No value of '${key}' was found, but`
    : `Only a delete with a context can remove values of '${key}', because`;
  const message = `${what} its range is lost or in doubt: a missing disk may have values of it. ` +
    "`admin status` says what to do";
  return { code: "range-lost", message, definite: true };
}

export function readFailure(get: GetCoordinator): DynamoError {
  const { key, inconclusive, responses, options: { r, pr } } = get;
  if (inconclusive.isLost) return rangeLost(key, get.purpose);
  if (inconclusive.isDamaged) {
    const message = `The record of '${key}' was damaged, and no owner had a readable copy. ` +
      "Put the key, delete it, or import it from an export";
    return { code: "record-damaged", message, definite: true };
  }
  const answered = responses.answered - inconclusive.nodes.length;
  // A read can fail because PR is out of reach while R is not. The error then names PR.
  const lacksR = answered < r && !get.lacksPrimaries;
  const [needed, got] = lacksR ? [r, answered] : [Math.max(1, pr), get.surePrimaries];
  const message = lacksR
    ? `${tooFew(got, needed, "reply", `R=${r}`)} for '${key}'`
    : pr === 0
    ? `No primary of '${key}' replied, and only a primary can say that it is absent`
    : `${tooFew(got, needed, "reply", `PR=${pr}`, "from primaries")} for '${key}'`;
  const rule = get.purpose === "delete" && !lacksR && pr >= r ? [BLIND_DELETE_RULE] : [];
  return {
    code: "quorum-not-met",
    message: [message, ...whyUncounted(get), ...rule].join(". "),
    definite: true,
    needed,
    got,
    unreachable: responses.missing(),
  };
}

/** Returns sentences that say why the replies of recovering or full replicas did not count. */
function whyUncounted({ inconclusive, responses }: GetCoordinator): string[] {
  const full = inconclusive.nodes.map((node) =>
    `${node} has no room for new keys, so it cannot say that the key is absent`
  );
  return [...responses.recoveries, ...full].slice(0, RECOVERIES_TOLD)
    .map((reason) => reason.length > REASON_MAX ? `${reason.slice(0, REASON_MAX)}…` : reason);
}

/** Returns a sentence such as `Only 1 of the 2 replies needed (R=2) arrived`. */
function tooFew(
  got: number,
  needed: number,
  what: "acknowledgement" | "reply",
  option: string,
  whose?: string,
): string {
  const noun = needed === 1 ? what : what === "reply" ? "replies" : `${what}s`;
  const from = whose === undefined ? "" : ` ${whose}`;
  return `Only ${got} of the ${needed} ${noun}${from} needed (${option}) arrived`;
}

/** Returns the text for error messages that says why a peer's reply counts as a failure. */
export function reasonOf(reply: PeerReply): string {
  return reply.status === "error" ? reply.error.message : `unexpected answer '${reply.status}'`;
}
