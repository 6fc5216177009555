import type { Island } from "../assets.ts";
import type { State } from "../define.ts";
import { page, type PageResponse } from "../fresh/fresh.ts";

/** A page that is one island. The server renders it with `props`, and the browser gets the same. */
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
