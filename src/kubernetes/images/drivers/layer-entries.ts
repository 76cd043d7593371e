/** Interprets a layer's tar entries: their attributes, and where the content of a sparse file belongs. */
import { type LayerEntry, readable } from '../file-tree.js'
import { invalidImage } from '../manifest.js'
import type { Chunks } from './tar.js'
import type { TarHeader } from './tar-parser.js'

/** Part of a file. The last piece of a sparse file is empty and marks its end. */
export interface Piece {
  readonly position: number
  readonly bytes: Uint8Array
}

const entryTypes: Readonly<Record<string, LayerEntry['type']>> = {
  file: 'file',
  'contiguous-file': 'file',
  directory: 'directory',
  symlink: 'symlink',
  link: 'link',
  fifo: 'fifo',
  'character-device': 'device',
  'block-device': 'device',
}
/** Linux has no other namespaces, except `trusted`. That one and `user.overlay` would be instructions to overlayfs. */
const xattrRecord = /^SCHILY[.]xattr[.]((?:security[.]|system[.]posix_acl_|user[.](?!overlay[.]))[^\0]+)$/
/** The last second that 64 bits of nanoseconds hold. */
const mtimeSecondsMax = 9_223_372_036
const sparseMapBytesMax = 1 << 20

const invalidEntry = (name: string, reason: string) => invalidImage(`entry ${JSON.stringify(readable(name.slice(0, 256)))} ${reason}`)
const isCount = (value: number): boolean => Number.isSafeInteger(value) && value >= 0

export function entryOf(header: TarHeader): LayerEntry {
  const pax = header.pax ?? {}
  const name = (sparseVersion(pax) && pax['GNU.sparse.name']) || header.name
  const type = entryTypes[header.type ?? '']
  if (type === undefined) throw invalidEntry(name, "has an unsupported type, such as GNU tar's old sparse format")
  const uid = Number(pax['uid'] || header.uid)
  const gid = Number(pax['gid'] || header.gid)
  if (![uid, gid, header.mode].every(Number.isInteger)) throw invalidEntry(name, 'has an invalid owner or mode')
  const seconds = pax['mtime'] ? Number(pax['mtime']) : header.mtime.getTime() / 1000
  const xattrs = Object.entries(pax).flatMap(([key, value]) => {
    const xattr = xattrRecord.exec(key)?.[1]
    return xattr === undefined ? [] : [[xattr, value] as const]
  })
  return {
    name,
    type: type === 'file' && name.endsWith('/') && header.size === 0 ? 'directory' : type,
    linkname: header.linkname ?? undefined,
    mode: header.mode & 0o7777,
    uid,
    gid,
    mtimeSeconds: seconds > 0 && seconds <= mtimeSecondsMax ? seconds : 0,
    xattrs: xattrs.length > 0 ? Object.fromEntries(xattrs) : undefined,
  }
}

/** Version 0 has its map in a PAX record, and version 1 at the start of the content. */
function sparseVersion(pax: Readonly<Record<string, string>>): '0' | '1' | undefined {
  const version = `${pax['GNU.sparse.major'] ?? ''}.${pax['GNU.sparse.minor'] ?? ''}`
  if (version === '1.0') return '1'
  return version === '0.0' || version === '0.1' || (version === '.' && pax['GNU.sparse.map']) ? '0' : undefined
}

export async function* piecesOf(header: TarHeader, content: Chunks): AsyncGenerator<Piece> {
  if (sparseVersion(header.pax ?? {})) return yield* sparsePieces(header, content)
  let position = 0
  for await (const bytes of content) {
    yield { position, bytes }
    position += bytes.length
  }
}

async function* sparsePieces(header: TarHeader, content: Chunks): AsyncGenerator<Piece> {
  const pax = header.pax ?? {}
  const invalid = () => invalidEntry(pax['GNU.sparse.name'] || header.name, 'is a sparse file with an invalid map')
  const chunks = content[Symbol.asyncIterator]()
  let buffered: Uint8Array = new Uint8Array()
  const take = async (most: number) => {
    if (buffered.length === 0) buffered = (await chunks.next()).value ?? buffered
    if (buffered.length === 0) throw invalid()
    const bytes = buffered.subarray(0, most)
    buffered = buffered.subarray(most)
    return bytes
  }
  const map = sparseVersion(pax) === '1' ? await readSparseMap(take) : (pax['GNU.sparse.map']?.match(/[^,]+/g) ?? []).map(Number)
  const size = Number(pax['GNU.sparse.size'] || pax['GNU.sparse.realsize'] || header.size)
  if (map === undefined || map.length % 2 === 1 || ![size, ...map].every(isCount)) throw invalid()
  let position = 0
  for (let index = 0; index < map.length; index += 2) {
    const [start = 0, length = 0] = map.slice(index, index + 2)
    if (start < position || start + length > size) throw invalid()
    for (position = start; position < start + length;) {
      const bytes = await take(start + length - position)
      yield { position, bytes }
      position += bytes.length
    }
  }
  if (buffered.length > 0 || !(await chunks.next()).done) throw invalid()
  yield { position: size, bytes: buffered }
}

/** One number on each line: how many regions there are, then each one's offset and length. It is padded to whole blocks. */
async function readSparseMap(take: (most: number) => Promise<Uint8Array>): Promise<number[] | undefined> {
  let text = ''
  let lines = 0
  while (text.length < sparseMapBytesMax) {
    const part = Buffer.from(await take(512 - (text.length % 512))).toString('latin1')
    text += part
    lines += part.split('\n').length - 1
    const count = 2 * Number.parseInt(text, 10)
    if (text.length % 512 === 0 && lines > count)
      return text
        .split('\n', count + 1)
        .slice(1)
        .map(Number)
  }
  return undefined
}
