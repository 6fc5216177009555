/** The "Anti-entropy" view, in which two owners compare the Merkle trees of the key's range. */
import { ComparedTree } from "../pictures/merkle.tsx";
import { describeTrees, treesOf } from "../pictures/trees.ts";
import { Caption, type ViewProps } from "./view_parts.tsx";

/**
 * Draws the trees. While no comparison is shown, the caption begins with the latest event of the
 * key or the cluster, which may explain why the trees differ or agree.
 */
export function TreesPicture({ run, frame, item, news }: ViewProps) {
  // Nothing is drawn until the frame for a newly chosen key has arrived.
  if (frame.path?.key !== item) return <div class="stage-frame" />;
  const trees = treesOf(run, frame, frame.path);
  const cause = trees.comparison === undefined ? `${news} ` : "";
  return (
    <>
      <ComparedTree run={run} frame={frame} trees={trees} />
      <Caption>{cause + describeTrees(run, frame, trees)}</Caption>
    </>
  );
}
