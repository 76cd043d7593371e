/**
 * Makes tar-stream's parser agree with Go's archive/tar, which container tools read layers with. No Node library returns PAX values as
 * bytes, so this overrides private methods, and package.json pins the version.
 */

export interface TarHeader {
  /** Names and PAX records are byte strings: each character is one byte. */
  readonly name: string
  readonly type: string | null
  readonly linkname: string | null
  readonly size: number
  /** Where the content starts in the stream. */
  readonly byteOffset: number
  readonly mode: number
  readonly uid: number
  readonly gid: number
  readonly mtime: Date
  readonly pax: Readonly<Record<string, string>> | null
}

interface Internals {
  readonly _buffer: { readonly buffered: number; shift(size: number): unknown }
  readonly _header: { readonly type: string | null; size: number } | null
  readonly _stream: unknown
  readonly _longHeader: boolean
  readonly _missing: number
  _pax: Record<string, string> | null
  _finished: boolean
  _consumeHeader(): boolean
  _decodeLongHeader(block: Uint8Array): void
  _applyLongHeaders(): void
  _final(done: (error: Error | null) => void): void
}

/** Old writers omit the "ustar" magic. */
export const parserOptions: object = { filenameEncoding: 'latin1', allowUnknownFormat: true }

const typesWithoutContent = new Set(['link', 'symlink', 'directory', 'fifo', 'character-device', 'block-device'])

export function adjustParser(extract: unknown): void {
  const parser = extract as Internals
  const { _consumeHeader, _decodeLongHeader, _applyLongHeaders } = parser
  let zeroBlocks = 0

  // Two zero blocks end the archive, whatever follows them.
  parser._consumeHeader = () => {
    if (zeroBlocks === 2) {
      parser._buffer.shift(512)
      return true
    }
    const consumed = _consumeHeader.call(parser)
    if (consumed) zeroBlocks = parser._header === null ? zeroBlocks + 1 : 0
    return consumed
  }

  // The end marker and the last file's padding may be missing.
  parser._final = (done) => {
    const inContent = parser._missing > 0 && (parser._stream !== null || parser._longHeader)
    parser._finished = !inContent && (parser._buffer.buffered === 0 || zeroBlocks > 0)
    done(parser._finished ? null : new Error('Unexpected end of data'))
  }

  // Global PAX headers have no effect.
  parser._decodeLongHeader = (block) => {
    if (parser._header?.type === 'pax-header') parser._pax = paxRecords(Buffer.from(block).toString('latin1'))
    else if (parser._header?.type !== 'pax-global-header') _decodeLongHeader.call(parser, block)
  }

  // Some writers give a link the size of its target, but no content.
  parser._applyLongHeaders = () => {
    _applyLongHeaders.call(parser)
    if (parser._header && typesWithoutContent.has(parser._header.type ?? '')) parser._header.size = 0
  }
}

/** Each record is "LENGTH KEY=VALUE\n". Version 0.0 of sparse files repeats two keys, which are joined into version 0.1's map. */
function paxRecords(text: string): Record<string, string> {
  const records: Record<string, string> = Object.create(null)
  const sparseMap: string[] = []
  for (let rest = text; rest !== '';) {
    const length = Number.parseInt(rest, 10)
    const [, key, value = ''] = /^\d+ ([^=]+)=(.*)\n$/s.exec(rest.slice(0, length)) ?? []
    if (key === undefined || length > rest.length) throw new Error('Invalid PAX record')
    if (key === 'GNU.sparse.offset' || key === 'GNU.sparse.numbytes') sparseMap.push(value)
    else records[key] = value
    rest = rest.slice(length)
  }
  if (sparseMap.length > 0) records['GNU.sparse.map'] = sparseMap.join(',')
  return records
}
