/** Parses PEM (RFC 7468) like Go's encoding/pem: BEGIN and END markers must be on their own lines, and other text is ignored. */
import { bytesOfBase64 } from '../bytes.js'

export interface PemBlock {
  /** The label of the BEGIN line, such as `CERTIFICATE`. */
  readonly type: string
  /** Whether `name: value` headers precede the data (RFC 1421). */
  readonly hasHeaders: boolean
  readonly bytes: Uint8Array
}

const block =
  /(?:^|\n)-----BEGIN ([^\n]*?)-----[ \t\r]*\n((?:[^\n:]*:[^\n]*\n)*)((?:[A-Za-z0-9+/=\s]*\n)?)-----END \1-----[ \t\r]*(?=\n|$)/g

/** Returns the blocks in order, skipping malformed ones. */
export function pemBlocks(text: string): PemBlock[] {
  return [...text.matchAll(block)].flatMap(([, type = '', headers, body = '']) => {
    const bytes = bytesOf(body.replace(/\s/g, ''))
    return bytes ? [{ type, hasHeaders: headers !== '', bytes }] : []
  })
}

/** Returns undefined unless the text is correctly padded base64. */
function bytesOf(base64: string): Uint8Array | undefined {
  if (base64.length % 4 !== 0 || !/^[^=]*={0,2}$/.test(base64)) return undefined
  return bytesOfBase64(base64)
}
