/** What a run would do: how long it takes, and the same on the command line. */
import type { RunOutlook } from "../../contract/run_api.ts";
import { formatAbout, plural } from "../../lib/text/format.ts";

export function OutlookNote({ outlook }: { readonly outlook: RunOutlook | null }) {
  if (outlook === null) return <p class="outlook" role="status">Correct the errors first.</p>;
  return (
    <>
      <p class="outlook" role="status">
        <strong>About {formatAbout(outlook.estimateMs)}</strong> for{" "}
        {plural(outlook.points, "point")}, in the background
      </p>
      <pre
        class="curl"
        tabIndex={0}
        aria-label="The same on the command line"
      >{outlook.command}</pre>
    </>
  );
}
