/** Byte strings, where every folder needs the same. */

/** All parts in a buffer of its own, one behind the other. */
export function joinBytes(parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const all = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0))
  let at = 0
  for (const part of parts) {
    all.set(part, at)
    at += part.length
  }
  return all
}

export const sameBytes = (a: Uint8Array, b: Uint8Array): boolean => a.length === b.length && a.every((byte, i) => byte === b[i])

/** Bytes per call of String.fromCharCode, well below the engines' limit of arguments. */
const sliceBytes = 8192

/** One character for each byte. */
export function latin1(bytes: Uint8Array): string {
  let text = ''
  // A spread would go through an iterator, which is several times slower.
  for (let i = 0; i < bytes.length; i += sliceBytes)
    text += Reflect.apply(String.fromCharCode, undefined, bytes.subarray(i, i + sliceBytes))
  return text
}

/** What base64 stands for. */
export function bytesOfBase64(text: string): Uint8Array {
  const binary = atob(text)
  const bytes = new Uint8Array(binary.length)
  for (let i = 0; i < bytes.length; i++) bytes[i] = binary.charCodeAt(i)
  return bytes
}

/** The text, in UTF-8, that base64 stands for. */
export const textOfBase64 = (text: string): string => new TextDecoder().decode(bytesOfBase64(text))
