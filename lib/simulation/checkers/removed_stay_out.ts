/**
 * Checker: a removed node becomes a member again only with an empty disk. Its old data may include
 * keys that were deleted in the meantime and whose tombstones are reaped, and those keys would
 * return.
 *
 * For example, n3 is removed and later admitted again. If the final membership lists n3 with the
 * directory id that it had at its removal, that is a finding. It passes only if no other member has
 * to remember the removal (`budget/news.ts`).
 */
import { always, type Checker } from "./checker.ts";

export const removedStayOut: Checker = {
  name: "removed-stay-out",
  about: "no removed node is a member again with its old data directory",
  asserted: always,
  check({ record, memberData, news }) {
    // A removal is committed on one disk, and is forgotten if all disks that have heard of it are
    // lost. So some other member must still know of it at the end.
    const isRemembered = (id: string): boolean => {
      const sources = news.entriesOf("removal", id).slice(-1).map(({ peer = id, at }) => ({
        node: peer,
        at,
      }));
      const fact = news.membershipFact(sources);
      return memberData.some(({ node }) => node !== id && fact.isKnownTo(node, Number.MAX_VALUE));
    };
    const findings = memberData
      .filter(({ node, dataId }) =>
        record.removedData.has(`${node}/${dataId}`) && isRemembered(node)
      )
      .map(({ node, dataId }) => ({
        message: `${node} was removed, and is a member again with its old data directory ${dataId}`,
      }));
    return { examined: memberData.length, findings };
  },
};
