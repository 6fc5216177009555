/** Reads a running node's credentials again, and warns of those that end or that it could not take. */
import type { Warning } from "../../lib/node_api/warnings.ts";
import type { NodeFlags } from "../config/flags.ts";
import { dateText } from "../system/certificate_dates.ts";
import type { NodeLog } from "../system/log.ts";
import {
  type CertificateInUse,
  certificatesInUse,
  whyOutOfDate,
  whyUnusable,
} from "./certificates.ts";
import { changesBetween, type Credentials, logReading, readCredentials } from "./credentials.ts";

/** The warning begins so long before a certificate ends, in ms. */
const NOTICE_MS = 30 * 86_400_000;
const LOOK_AGAIN_MS = 1_000;
const RENEWAL = "Replace it and send SIGHUP. If the new one is self-signed or has a new issuer, " +
  "first add that to --ca on all nodes, and send them SIGHUP";

interface WatchedNode {
  readonly log: () => NodeLog;
  /** Undefined while it is not known. */
  readonly url: () => string | undefined;
  readonly use: (credentials: Credentials) => void;
}

export class CredentialsWatch {
  certificates: readonly CertificateInUse[];
  /** Why the last reload has kept the old credentials; null if it has not. */
  private failure: string | null = null;
  private logged: readonly string[] = [];
  private reloading: Promise<void> = Promise.resolve();

  /** It looks at the certificates' dates for as long as the process runs. */
  constructor(
    private readonly flags: NodeFlags,
    private credentials: Credentials,
    private readonly node: WatchedNode,
  ) {
    this.certificates = certificatesInUse(credentials);
    this.logDates();
    if (flags.cert === undefined && flags.ca === undefined) return;
    Deno.unrefTimer(setInterval(() => this.logDates(), LOOK_AGAIN_MS));
  }

  get warnings(): Warning[] {
    if (this.failure === null) return dateWarnings(this.certificates);
    const text = `${this.failure}. Correct the files before a restart, and send SIGHUP again`;
    return [...dateWarnings(this.certificates), { code: "reload-failed", text }];
  }

  /** One file that cannot work keeps all old values. */
  reload(): void {
    this.reloading = this.reloading.then(() => this.takeFiles()).catch((error) => {
      this.failure = `the credentials stay as they were: ${(error as Error).message}`;
      this.node.log().error(this.failure, { event: "reload-failed" });
    });
  }

  private async takeFiles(): Promise<void> {
    const next = readCredentials(this.flags, this.credentials);
    const unusable = await whyUnusable(this.credentials, next, this.node.url());
    if (unusable !== null) throw new Error(unusable);
    const changed = changesBetween(this.credentials, next).join(", ") || "nothing";
    this.node.use(next);
    [this.credentials, this.certificates, this.failure] = [next, certificatesInUse(next), null];
    const message = `the credentials were read again; changed: ${changed}`;
    this.node.log().info(message, { event: "reloaded" });
    logReading(next, this.node.log());
    this.logDates();
  }

  private logDates(): void {
    const warnings = dateWarnings(this.certificates);
    for (const { code, text } of warnings.filter(({ text }) => !this.logged.includes(text))) {
      const level = code === "certificate-expiring" ? "warn" : "error";
      this.node.log()[level](text, { event: "certificate-date" });
    }
    this.logged = warnings.map(({ text }) => text);
  }
}

function dateWarnings(certificates: readonly CertificateInUse[]): Warning[] {
  // A self-signed certificate is in both files.
  const distinct = certificates.filter(({ fingerprint }, at) =>
    certificates.findIndex((other) => other.fingerprint === fingerprint) === at
  );
  return distinct.flatMap((certificate): Warning[] => {
    const { name, endsAtMs } = certificate;
    const [fault, leftMs] = [whyOutOfDate(certificate), endsAtMs - Date.now()];
    if (fault === null) {
      const text = `${name} expires on ${dateText(endsAtMs)}. ${RENEWAL}`;
      return leftMs < NOTICE_MS ? [{ code: "certificate-expiring", text }] : [];
    }
    const text = `${fault}, so new connections fail. Check the machine's clock. ${RENEWAL}`;
    return [{ code: leftMs < 0 ? "certificate-expired" : "certificate-not-yet-valid", text }];
  });
}
