/**
 * Decodes base64, even in browsers that lack `Uint8Array.fromBase64`. It uses a plain loop because
 * `Uint8Array.from` with a mapping function is 20 times slower, and takes a second for 8 MiB.
 */
export function bytesOfBase64(base64: string): Uint8Array<ArrayBuffer> {
  const binary = atob(base64);
  const bytes = new Uint8Array(binary.length);
  for (let i = 0; i < binary.length; i++) bytes[i] = binary.charCodeAt(i);
  return bytes;
}
