/** What the views of the front page share. */
import type { NodeActs } from "../../components/stage/node_acts.ts";
import type { Instant } from "../pictures/parts.tsx";
import type { CartStage } from "./cart_stage.ts";

export interface ViewProps extends Instant {
  readonly stage: CartStage;
  readonly acts: NodeActs;
  /** What last happened to the cart or the cluster, in a sentence. */
  readonly news: string;
}

export function Caption({ children }: { readonly children: string }) {
  return <p class="stage-sentence" role="status">{children}</p>;
}
