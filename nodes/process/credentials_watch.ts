/**
 * Reloads a running node's credentials, and warns about expiring certificates and failed reloads.
 */
import { ConfigError } from "../../lib/dynamo/types/config.ts";
import type { Warning } from "../../lib/health/warnings.ts";
import type { NodeFlags } from "../config/flags.ts";
import { dateText } from "../system/certificate_dates.ts";
import type { NodeLog } from "../system/log.ts";
import {
  type CertificateInUse,
  certificatesInUse,
  certificateWarning,
  whyNoHandshake,
  whyOutOfDate,
  whyUnusable,
} from "./certificates.ts";
import { changesBetween, type Credentials, logReading, readCredentials } from "./credentials.ts";

/**
 * The warning about expiry begins when this share of a certificate's lifetime is left, but at most
 * `NOTICE_MS_MAX` before the end.
 */
const NOTICE_SHARE = 1 / 3;
const NOTICE_MS_MAX = 30 * 86_400_000;
const CHECK_AGAIN_MS = 1_000;

interface WatchedNode {
  readonly log: () => NodeLog;
  /** Returns the node's URL, or undefined while it is not known yet. */
  readonly url: () => string | undefined;
  readonly use: (credentials: Credentials) => void;
}

export class CredentialsWatch {
  certificates: readonly CertificateInUse[];
  /** The reason why the last reload failed and kept the old credentials; null if it succeeded. */
  private failure: string | null = null;
  private logged: readonly string[] = [];
  private reloading: Promise<void> = Promise.resolve();

  /** Starts a timer that checks the certificates' dates for as long as the process runs. */
  constructor(
    private readonly flags: NodeFlags,
    private credentials: Credentials,
    private readonly node: WatchedNode,
  ) {
    this.certificates = certificatesInUse(credentials);
    this.logWarnings();
    if (flags.cert === undefined && flags.ca === undefined) return;
    Deno.unrefTimer(setInterval(() => this.logWarnings(), CHECK_AGAIN_MS));
  }

  get warnings(): Warning[] {
    const warnings = certificateWarnings(this.certificates, this.flags);
    if (this.failure === null) return warnings;
    return [...warnings, { code: "reload-failed", text: this.failure }];
  }

  /**
   * Throws {@link ConfigError} if no client could complete a TLS handshake with the node's
   * certificate.
   */
  async requireHandshake(): Promise<void> {
    const { tls } = this.credentials;
    const reason = tls === undefined ? null : await whyNoHandshake(tls);
    if (reason !== null) throw new ConfigError(reason);
  }

  /** Logs a warning if peers would refuse the certificate of the node at `url`. */
  async logWarning(url: string): Promise<void> {
    const warning = await certificateWarning(this.credentials, url);
    if (warning === null) return;
    this.node.log().warn(`${warning}. Ignore this if a proxy or all who connect accept it`);
  }

  /** Reads the credentials again. If any file is unusable, all old values stay in use. */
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
    this.certificates = certificatesInUse(next);
    this.credentials = next;
    this.failure = null;
    const message = `the credentials were read again; changed: ${changed}`;
    this.node.log().info(message, { event: "reloaded" });
    logReading(next, this.node.log());
    this.logWarnings();
  }

  private logWarnings(): void {
    const warnings = certificateWarnings(this.certificates);
    for (const { code, text } of warnings.filter(({ text }) => !this.logged.includes(text))) {
      const isOutOfDate = code === "certificate-expired" || code === "certificate-not-yet-valid";
      this.node.log()[isOutOfDate ? "error" : "warn"](text, { event: "certificate-date" });
    }
    this.logged = warnings.map(({ text }) => text);
  }
}

export function certificateWarnings(
  certificates: readonly CertificateInUse[],
  paths?: Pick<NodeFlags, "cert" | "ca">,
): Warning[] {
  // Remove duplicates, because a self-signed certificate is in both `--cert` and `--ca`.
  const distinct = certificates.filter(({ fingerprint }, at) =>
    certificates.findIndex((other) => other.fingerprint === fingerprint) === at
  );
  return distinct.flatMap((certificate) =>
    dateWarnings(certificate).map((each) => ({ ...each, file: paths?.[certificate.file] }))
  );
}

function dateWarnings(certificate: CertificateInUse): Warning[] {
  const { name, startsAtMs, endsAtMs } = certificate;
  const fault = whyOutOfDate(certificate);
  const leftMs = endsAtMs - Date.now();
  if (fault === null) {
    const noticeMs = Math.min(NOTICE_SHARE * (endsAtMs - startsAtMs), NOTICE_MS_MAX);
    const text = `${name} expires on ${dateText(endsAtMs)}`;
    return leftMs < noticeMs ? [{ code: "certificate-expiring", text }] : [];
  }
  const text = `${fault}, so new connections fail`;
  return [{ code: leftMs < 0 ? "certificate-expired" : "certificate-not-yet-valid", text }];
}
