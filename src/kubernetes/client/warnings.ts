/** Reads a response's Warning headers (RFC 7234). As in client-go, only the code 299 counts. */
import type { ApiResponse } from './transport.js'

const warningValue = /(?:^|,)\s*299 \S+ "((?:[^"\\]|\\.)*)"/g

/** Several headers arrive as a list from an actor, and joined by commas over HTTP. */
export function warningsIn(headers: ApiResponse['headers']): string[] {
  const values = [headers['warning'] ?? []].flat().join(',')
  return [...values.matchAll(warningValue)].map(([, quoted = '']) => fromHeaderBytes(quoted.replace(/\\(.)/g, '$1')))
}

/** Each character of a header is one byte of UTF-8. */
const fromHeaderBytes = (text: string): string => new TextDecoder().decode(Uint8Array.from(text, (character) => character.charCodeAt(0)))
