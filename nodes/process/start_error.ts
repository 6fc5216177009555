/** Why a node cannot start. The message tells the person who typed the command what to do. */
export class StartError extends Error {
  override name = "StartError";
}
