/**
 * The flags of `start --attach`, which make the dashboard show a cluster that is already running.
 */
import { type Command, Option } from "commander";
import { asFailure } from "../cluster/client/cluster_error.ts";
import { readCredential, requireSecret } from "../cluster/client/credentials.ts";
import { CA_HELP, readTrust } from "../cluster/client/trust.ts";
import { attach } from "../server/clusters/attach.ts";
import type { AttachedCluster } from "../server/clusters/attached_cluster.ts";
import { exitCodeOf, urls } from "./admin/access.ts";
import { EXIT_REFUSED, fail } from "./options.ts";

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
        .argParser(urls),
    )
    .option("--secret-file <file>", "the attached cluster's secret; or set DYNAMO_SECRET")
    .option("--kv-token-file <file>", "the token of its /kv; or set DYNAMO_KV_TOKEN")
    .option("--ca <file>", CA_HELP);
}

/**
 * Connects to the cluster that `--attach` names, or returns null if that flag is absent. Ends the
 * process if the cluster cannot be attached.
 */
export async function attachedBy(
  { attach: nodes, secretFile, kvTokenFile, ca }: AttachOptions,
  log: (text: string) => void,
): Promise<AttachedCluster | null> {
  if (nodes === undefined) {
    if ((secretFile ?? kvTokenFile ?? ca) === undefined) return null;
    fail("--secret-file, --kv-token-file and --ca need --attach", EXIT_REFUSED);
  }
  try {
    const credentials = {
      secret: requireSecret(readCredential("secret", secretFile)),
      token: readCredential("token", kvTokenFile),
      ...readTrust(ca),
    };
    return await attach(nodes, credentials, (text) => log(`warning: ${text}`));
  } catch (error) {
    const failure = asFailure(error);
    fail(`--attach: ${failure.message}`, exitCodeOf(failure));
  }
}
