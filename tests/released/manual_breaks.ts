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

const INIT = "run `dynamo admin init --url URL` once";

export const BREAKS: readonly Break[] = [
  {
    file: "docs/recovery.md",
    shown:
      "dynamo admin export $access --complete --out backup.jsonl   # prints roll forward with\n" +
      "dynamo admin import $access --in backup.jsonl.replaced-*",
    mended: "dynamo admin import $access --in backup.jsonl",
    step: "To roll a restore forward, import the last export from before it",
  },
  {
    file: "docs/recovery.md",
    shown: "--complete --out backup.jsonl",
    mended: "--complete --out ./ && ln -sf $(ls export-*.jsonl | tail -n 1) backup.jsonl",
    step: "give it a directory, `--out DIR/`",
  },
  {
    file: "docs/recovery.md",
    shown: "remove n3 $access --yes\ndynamo admin remove n4 $access --yes",
    mended: "remove n3 $access --yes --force\ndynamo admin remove n4 $access --yes --force",
    step: "If a script removes or replaces a member while another is down",
  },
  {
    file: "docs/operations.md",
    shown: "run_node n1; run_node n2; run_node n3\n",
    mended:
      "run_node n1; run_node n2; run_node n3\ndynamo admin init --url http://127.0.0.1:9101\n",
    step: INIT,
  },
  {
    file: "docs/recovery.md",
    shown: "ready n1 n2 n3 n4 n5\ncluster_id()",
    mended: "dynamo admin init $access\ncluster_id()",
    step: INIT,
  },
  {
    file: "docs/recovery.md",
    shown: "unset DYNAMO_CLUSTER_ID DYNAMO_RESTORED\nstart n1 n2 n3 n4 n5\n",
    mended:
      "unset DYNAMO_CLUSTER_ID DYNAMO_RESTORED\nstart n1 n2 n3 n4 n5\ndynamo admin init $access\n",
    step: INIT,
  },
  {
    file: "docs/security.md",
    shown: "start $ids && ready $ids",
    mended: "start $ids && dynamo admin init $access",
    step: INIT,
  },
];
