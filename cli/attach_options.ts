/** The flags of `start --attach`, and the cluster that they name. */
import { type Command, Option } from "commander";
import { attach, AttachError } from "../server/clusters/attach.ts";
import type { AttachedCluster } from "../server/clusters/attached_cluster.ts";
import { Access, AdminError, EXIT_UNWELL, nodeUrl } from "./admin/access.ts";
import { readCredentials } from "../cluster/client/credentials.ts";
import { EXIT_REFUSED, fail, items } from "./options.ts";

export interface AttachOptions {
  readonly attach?: readonly string[];
  readonly secretFile?: string;
  readonly kvTokenFile?: string;
  readonly ca?: string;
}

export function addAttachOptions(command: Command): void {
  command
    .addOption(
      new Option("--attach <urls>", "show the cluster of these nodes, and start no demo cluster")
        .argParser(urlsIn),
    )
    .option("--secret-file <file>", "the attached cluster's secret; or set DYNAMO_SECRET")
    .option("--kv-token-file <file>", "the token of its /kv; or set DYNAMO_KV_TOKEN")
    .option("--ca <file>", "certificates (PEM) to trust in its nodes");
}

function urlsIn(text: string, earlier: readonly string[] = []): string[] {
  return [...earlier, ...items(text).map(nodeUrl)];
}

/** Null without `--attach`. Ends the process if it cannot attach. */
export async function attachedBy(
  { attach: urls, secretFile, kvTokenFile, ca }: AttachOptions,
  say: (text: string) => void,
): Promise<AttachedCluster | null> {
  if (urls === undefined) {
    if ((secretFile ?? kvTokenFile ?? ca) === undefined) return null;
    fail("--secret-file, --kv-token-file and --ca need --attach", EXIT_REFUSED);
  }
  try {
    const secret = new Access({ url: urls, ...(secretFile === undefined ? {} : { secretFile }) })
      .requireSecret();
    const credentials = { secret, ...readCredentials(kvTokenFile, ca) };
    return await attach(urls, credentials, (text) => say(`warning: ${text}`));
  } catch (error) {
    if (error instanceof AttachError) {
      fail(error.message, error.isBadInput ? EXIT_REFUSED : EXIT_UNWELL);
    }
    if (error instanceof AdminError) fail(`--attach: ${error.message}`, error.exitCode);
    if (error instanceof RangeError) fail(error.message, EXIT_REFUSED);
    throw error;
  }
}
