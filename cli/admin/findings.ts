/**
 * Collects what `lib/health` needs to make its findings about a cluster, and formats the findings
 * for `admin`.
 */
import type { Survey } from "../../cluster/client/loss.ts";
import { WAITS } from "../../cluster/client/members.ts";
import { type Finding, findingsOf } from "../../lib/health/findings.ts";
import type { Losses } from "../../lib/health/losses.ts";
import { UPGRADE_STEP } from "../../lib/health/releases.ts";
import type { Asker, Silence } from "../../lib/health/situation.ts";
import type { Access } from "./access.ts";
import { wrapped } from "./output.ts";

/**
 * Maps phrases in the client's error messages to codes. Each phrase shows that some process does
 * answer at the address of a member that cannot be reached.
 */
const SILENCES: readonly (readonly [string, Silence["code"]])[] = [
  ["is a node of another cluster", "displaced"],
  [WAITS, "waiting"],
  [UPGRADE_STEP, "too-old"],
  ["certificate has expired", "certificate-expired"],
  ["certificate is not yet valid", "certificate-not-yet-valid"],
  ["certificate that is not trusted", "unreachable"],
];

export function askerOf(access: Access, { cluster }: Survey): Asker {
  const silences = cluster.unreached.map(({ id, url, failure: { message } }) => {
    // The URL is removed from the reason, so that members that fail in the same way share one
    // finding. A step is removed too, as the finding gives its own.
    const reason = message.replace(url, "it").replace(/^it is (down|unreachable): /, "")
      .replace(`: ${UPGRADE_STEP}`, "");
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

/**
 * Returns the findings that make the cluster unhealthy, for a command to print after its own work.
 */
export function graveFindings(access: Access, found: Survey): Finding[] {
  return findingsOf(found.view, askerOf(access, found)).filter(({ grave }) => grave);
}

/** Returns the lines to print for the findings: an empty line and a paragraph for each. */
export function findingLines(findings: readonly Finding[]): string[] {
  return findings.flatMap(({ code, text, next, grave }, i) => {
    const graveLabel = i === 0 ? "Not healthy" : "Also";
    return [
      "",
      ...wrapped(`${grave ? graveLabel : "Warning"}: ${text} [${code}]`),
      ...`Next: ${next}`.split("\n").flatMap((line, at) => wrapped(line, at === 0 ? "" : "  ")),
    ];
  });
}

/** Returns the fields of `--json` output that describe the ranges that are lost or in doubt. */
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
