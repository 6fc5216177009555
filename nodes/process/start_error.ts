import type { StorageError } from "../storage/storage.ts";

/**
 * Thrown when a node cannot start. The message tells the person who typed the command what to do.
 */
export class StartError extends Error {
  override name = "StartError";

  /** `isTemporary` is true if the same command line may work later, as when a port is taken. */
  constructor(message: string, readonly isTemporary: boolean = false) {
    super(message);
  }
}

/**
 * Converts an error from opening the store. A lock, a full disk and a silent service may be
 * temporary, but a wrong path or another program's file is not.
 */
export function storeStartError({ code, cause, message }: StorageError): StartError {
  const { PermissionDenied, NotADirectory, IsADirectory } = Deno.errors;
  const isPathWrong = [PermissionDenied, NotADirectory, IsADirectory]
    .some((kind) => cause instanceof kind) || (cause as { code?: string })?.code === "EROFS";
  const failedToOpen = code === "cannot-open" && cause !== undefined && !isPathWrong;
  return new StartError(message, failedToOpen || ["in-use", "full", "io"].includes(code));
}
