/** Splits a process's output into lines, however the system has cut that output into chunks. */

/** A line longer than this is passed on in parts, which bounds the buffer. */
const LINE_CHARACTERS_MAX = 65_536;

/**
 * Calls `onLine` with each line of the stream, including a last line without a newline. Resolves at
 * the end of the stream.
 */
export async function readLines(
  stream: ReadableStream<Uint8Array>,
  onLine: (line: string) => void,
): Promise<void> {
  const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
  let rest = "";
  const take = (text: string) => {
    const lines = (rest + text).split("\n");
    rest = lines.pop() ?? "";
    lines.forEach(onLine);
    if (rest.length > LINE_CHARACTERS_MAX) {
      onLine(rest);
      rest = "";
    }
  };
  for await (const chunk of stream) take(decoder.decode(chunk, { stream: true }));
  take(decoder.decode());
  if (rest !== "") onLine(rest);
}
