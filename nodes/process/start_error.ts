import type { StorageError } from "../storage/storage.ts";

/** Why a node cannot start. The message tells the person who typed the command what to do. */
export class StartError extends Error {
  override name = "StartError";

  /** `mayPass`: the same command line may work later, as when a port is taken. */
  constructor(message: string, readonly mayPass: boolean = false) {
    super(message);
  }
}

/** A lock, a full disk and a silent service may pass. A wrong path or a foreign file does not. */
export function storeStartError({ code, cause, message }: StorageError): StartError {
  const { PermissionDenied, NotADirectory, IsADirectory } = Deno.errors;
  const isPathWrong = [PermissionDenied, NotADirectory, IsADirectory]
    .some((kind) => cause instanceof kind) || (cause as { code?: string })?.code === "EROFS";
  const failedToOpen = code === "cannot-open" && cause !== undefined && !isPathWrong;
  return new StartError(message, failedToOpen || ["in-use", "full", "io"].includes(code));
}
