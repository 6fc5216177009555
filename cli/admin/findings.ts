/** How `admin` comes by the findings, and prints them. */
import type { Survey } from "../../cluster/client/loss.ts";
import { type Finding, findingsOf } from "../../lib/health/findings.ts";
import type { Losses } from "../../lib/health/losses.ts";
import type { Asker, Silence } from "../../lib/health/situation.ts";
import type { Access } from "./access.ts";
import { wrapped } from "./output.ts";

/** The words with which the client tells that a node runs at a silent member's address. */
const SILENCES: readonly (readonly [string, Silence["code"]])[] = [
  ["is a node of another cluster", "displaced"],
  ["certificate has expired", "certificate-expired"],
  ["certificate is not yet valid", "certificate-not-yet-valid"],
  ["certificate that is not trusted", "unreachable"],
];

export function askerOf(access: Access, { cluster }: Survey): Asker {
  const silences = cluster.unreached.map(({ id, url, failure: { message } }) => {
    // Without the address, members that fail alike are told together.
    const reason = message.replace(url, "it").replace(/^it is (down|unreachable): /, "");
    return [id, {
      reason,
      code: SILENCES.find(([words]) => message.includes(words))?.[1],
    }] as const;
  });
  return {
    config: cluster.reached[0].status.config,
    urls: new Map(cluster.members.map(({ id, url }) => [id, url])),
    flags: access.flags,
    silences: new Map(silences),
  };
}

/** For a command that has done its work, and tells what is still wrong. */
export function graveFindings(access: Access, found: Survey): Finding[] {
  return findingsOf(found.view, askerOf(access, found)).filter(({ grave }) => grave);
}

/** A paragraph for each finding, after an empty line. */
export function findingLines(findings: readonly Finding[]): string[] {
  return findings.flatMap(({ code, text, next, grave }, i) => [
    "",
    ...wrapped(`${!grave ? "Warning" : i === 0 ? "Not healthy" : "Also"}: ${text} [${code}]`),
    ...`Next: ${next}`.split("\n").flatMap((line, at) => wrapped(line, at === 0 ? "" : "  ")),
  ]);
}

/** The losses in a result of `--json`. */
export function lossFields({ lost, doubtful, missing }: Losses): object {
  return {
    lostRanges: lost.starts.length,
    lostShare: lost.share,
    lostWaitingFor: lost.waitingFor,
    doubtfulRanges: doubtful.starts.length,
    doubtfulShare: doubtful.share,
    missingDisks: missing,
  };
}
