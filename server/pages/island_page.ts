import type { Island } from "../assets.ts";
import type { State } from "../define.ts";
import { page, type PageResponse } from "../fresh/fresh.ts";

/**
 * Returns a page that consists of one island. The server renders it with `props`, and the browser
 * hydrates it with the same props.
 */
export function islandPage<Props>(
  state: State,
  name: Island,
  title: string,
  props: Props,
  status = 200,
): PageResponse<Props> {
  state.document = { title, island: { name, props } };
  return page(props, { status });
}
