/**
 * Gives Deno KV's errors a code that callers can act on. Deno KV throws plain errors that carry
 * only SQLite's message.
 */
import { StorageError } from "../storage.ts";

/** Classifies the error of a failed call to Deno KV. */
export function storageErrorOf(error: unknown): StorageError {
  if (error instanceof StorageError) return error;
  const message = error instanceof Error ? error.message : String(error);
  if (isOutOfSpace(error)) {
    return new StorageError("full", `The disk is full: ${message}`, { cause: error });
  }
  if (/read-?only/i.test(message)) {
    return new StorageError("read-only", `The store is read-only: ${message}`, {
      cause: error,
    });
  }
  return new StorageError("io", `The disk failed: ${message}`, { cause: error });
}

export function isOutOfSpace(error: unknown): boolean {
  return /disk is full|No space left|not enough space|quota/i.test(String(error));
}

/**
 * True if a full disk may have caused the error. When SQLite has no room to create a file beside
 * the database, it reports an I/O error or "unable to open" instead of a full disk.
 */
export function mayBeOutOfSpace(error: unknown): boolean {
  return isOutOfSpace(error) || /disk I\/O error|unable to open database/i.test(String(error));
}

export function tooLarge(what: string, bytes: number, bytesMax: number): StorageError {
  return new StorageError(
    "too-large",
    `${what} must be at most ${bytesMax} bytes: current size is ${bytes}`,
  );
}
