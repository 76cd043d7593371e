/** Helpers for byte arrays. */

/** Concatenates `parts` into a new buffer. */
export function joinBytes(parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const all = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0))
  let at = 0
  for (const part of parts) {
    all.set(part, at)
    at += part.length
  }
  return all
}

export function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false
  return true
}

/** Bytes per call of String.fromCharCode, well below the engines' limit of arguments. */
const sliceBytes = 8192

/** Decodes bytes as Latin-1, one character per byte. */
export function latin1(bytes: Uint8Array): string {
  let text = ''
  // A spread would go through an iterator, which is several times slower.
  for (let i = 0; i < bytes.length; i += sliceBytes)
    text += Reflect.apply(String.fromCharCode, undefined, bytes.subarray(i, i + sliceBytes))
  return text
}

export const toBase64 = (bytes: Uint8Array): string => btoa(latin1(bytes))

/** The URL-safe alphabet without padding (RFC 4648, section 5). */
export const toBase64Url = (bytes: Uint8Array): string => toBase64(bytes).replaceAll('+', '-').replaceAll('/', '_').replace(/=+$/, '')

/** Converts the URL-safe alphabet to the standard one. */
export const fromUrlAlphabet = (text: string): string => text.replaceAll('-', '+').replaceAll('_', '/')

/** Throws on invalid base64. */
export function bytesOfBase64(text: string): Uint8Array {
  const binary = atob(text)
  const bytes = new Uint8Array(binary.length)
  for (let i = 0; i < bytes.length; i++) bytes[i] = binary.charCodeAt(i)
  return bytes
}

/** Decodes base64 to UTF-8 text. */
export const textOfBase64 = (text: string): string => new TextDecoder().decode(bytesOfBase64(text))

/** Joins a stream's chunks. */
export async function readAll(chunks: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const parts: Uint8Array[] = []
  for await (const chunk of chunks) parts.push(chunk)
  return joinBytes(parts)
}

/**
 * Like readAll(), but returns undefined if the chunks exceed `bytesMax`. It then stops reading, which closes a socket. A server sets
 * `drain` to discard the rest instead, so that the sender receives its error.
 */
export async function readAtMost(
  chunks: AsyncIterable<Uint8Array>,
  bytesMax: number,
  { drain = false } = {},
): Promise<Uint8Array | undefined> {
  const parts: Uint8Array[] = []
  let size = 0
  for await (const chunk of chunks) {
    size += chunk.length
    if (size <= bytesMax) parts.push(chunk)
    else if (!drain) break
  }
  return size > bytesMax ? undefined : joinBytes(parts)
}
