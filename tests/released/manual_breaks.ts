/**
 * The examples of the last release's manual that this version breaks on purpose. The tests run each
 * one after the changelog's step has mended it. Empty this list when you record a release.
 */

export interface Break {
  /** The example's file in the last release, such as `docs/kv.md` or `examples/cart.mjs`. */
  readonly file: string;
  /** The text that does not work with this version. Each occurrence in the file is replaced. */
  readonly shown: string;
  /** What a user writes in its place. */
  readonly mended: string;
  /** Words of the changelog's newest section that tell users to do so. */
  readonly step: string;
}

export const BREAKS: readonly Break[] = [];
