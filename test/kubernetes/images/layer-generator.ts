/** Random images over a few names, so that entries often replace, hide and link to each other. */
import { gzipSync } from 'node:zlib'
import fc from 'fast-check'
import { capabilitySet, type RawEntry, type RawLayer, sparseFile } from '../../support/layer-tools.js'

const often = <T>(common: readonly T[], rare: readonly T[], weight = 5) =>
  fc.oneof({ arbitrary: fc.constantFrom(...common), weight }, { arbitrary: fc.constantFrom(...rare), weight: 1 })

const directories = ['a', 'b']
/** Latin-1, UTF-8, and too long for a tar header. */
const unusual = ['caf\xe9', 'caf\xe8', 'caf\xc3\xa9', 'long'.repeat(40), 'new\nline']
const parents = fc.array(often(directories, [...unusual, 's'], 8), { maxLength: 2 })
const pathTo = (common: string[], rare: string[]) => fc.tuple(parents, often(common, rare)).map((parts) => parts.flat().join('/'))
const filePath = pathTo(['f', 'g'], [...directories, ...unusual, 's'])
const directoryPath = pathTo(directories, [...unusual, 'f', 's'])

const xattrs = often(
  [{}],
  [
    { 'SCHILY.xattr.user.bytes': '\xff\x00\n\x80=', 'SCHILY.xattr.trusted.overlay.opaque': 'y' },
    { 'SCHILY.xattr.security.capability': capabilitySet(7, 23, 39), 'SCHILY.xattr.com.apple.provenance': 'x' },
  ],
  3,
)
const attributes = fc.record({
  mode: often([0o644, 0o755], [0, 0o4711, 0o2775, 0o1777]),
  uid: often([0, 1000], [3_000_000]),
  gid: often([0, 50], [3_000_000]),
  mtime: often([1_700_000_000, 1_600_000_000], [0, -5, 1_700_000_000.25, 9_000_000_000]),
})

const symlinkTargets = ['a', '/b', '../a', 'f', '.', '/', '../../../../b', 'a/../b', '/absent/dir', ...unusual]
const kinds: [number, fc.Arbitrary<RawEntry & { choice?: number }>][] = [
  [10, fc.record({ name: filePath, content: fc.constantFrom('', 'x', 'y'.repeat(512), 'z'.repeat(700)), pax: xattrs })],
  [6, fc.record({ name: directoryPath, type: fc.constant('5'), pax: xattrs })],
  [3, fc.record({ name: pathTo(['s'], ['a', 'f']), type: fc.constant('2'), linkname: fc.constantFrom(...symlinkTargets) })],
  [3, fc.record({ name: pathTo(['h', 'g'], unusual), type: fc.constant('1'), choice: fc.nat(99), size: often([0], [700]) })],
  [3, fc.record({ name: pathTo(['.wh.f', '.wh.a', '.wh.b'], ['.wh.s', '.wh.h', '.wh.caf\xe9']) })],
  [2, fc.record({ name: pathTo(['.wh..wh..opq'], ['.wh..wh.plnk']).map((name) => (name.includes('/') ? name : `a/${name}`)) })],
  [1, fc.record({ name: filePath, type: fc.constantFrom('3', '4', '6'), devmajor: fc.constant(1), devminor: fc.constant(3) })],
  [1, fc.tuple(filePath, fc.constantFrom('0.1' as const, '1.0' as const)).map((args) => sparseFile(...args))],
  [1, fc.record({ name: fc.constantFrom('.', '/'), type: fc.constant('5') })],
]
const entry = fc
  .tuple(fc.oneof(...kinds.map(([weight, arbitrary]) => ({ weight, arbitrary }))), attributes, often([''], ['./', '/', '../../']))
  .map(([fields, more, prefix]) => ({ ...more, ...fields, name: prefix + fields.name }))

/** Each returns the bytes that the diff id covers. */
export const endings = {
  marker: (tar: Buffer) => tar,
  none: (tar: Buffer) => tar.subarray(0, -1024),
  oneBlock: (tar: Buffer) => tar.subarray(0, -512),
  garbage: (tar: Buffer) => Buffer.concat([tar, Buffer.from('garbage '.repeat(100))]),
  secondArchive: (tar: Buffer) => Buffer.concat([tar, Buffer.from(tar.toString('latin1').replaceAll('zzz', 'ZZZ'), 'latin1')]),
}

/** The media type always says gzip. */
export const compressions = {
  gzip: (tar: Buffer) => gzipSync(tar),
  members: (tar: Buffer) => Buffer.concat([gzipSync(tar.subarray(0, 700)), gzipSync(tar.subarray(700))]),
  none: (tar: Buffer) => tar,
}

const layer = fc.record({
  format: often(['PAX' as const], ['GNU' as const], 3),
  entries: fc.array(entry, { maxLength: 9, size: 'max' }),
  ending: fc.constantFrom(...Object.keys(endings)),
})

export interface GeneratedImage {
  layers: (RawLayer & { ending: string })[]
  compression: string
}

const image = fc.record({
  layers: fc.array(layer, { minLength: 1, maxLength: 4 }),
  repeatsFirst: often([false], [true]),
  compression: fc.constantFrom(...Object.keys(compressions)),
})

const cleaned = (name: string) => name.replace(/^[./]*\//, '')

const isWithin = (path: string, directory: string) => `${path}/`.startsWith(`${directory}/`)
const ancestorsOf = (path: string) => [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index))

/**
 * Points hard links at earlier files, and avoids three cases in which containerd departs from the specification: it applies a whiteout to
 * its own layer's entries, an opaque marker to those without an entry for each parent, and a directory's time to what replaced it.
 */
function conforming(entries: readonly (RawEntry & { choice?: number })[], files: string[]): RawEntry[] {
  const result: RawEntry[] = []
  const nameOf = (one: RawEntry) => cleaned(one.pax?.['GNU.sparse.name'] ?? one.name)
  for (const { choice, ...one } of entries) {
    const name = nameOf(one)
    const hidden = name.replace(/\/[.]wh[.][.]wh[.][.]opq$|[.]wh[.]/, '')
    const below = result.filter((earlier) => isWithin(nameOf(earlier), hidden))
    if (name.endsWith('.opq')) {
      const parents = below.flatMap((earlier) => ancestorsOf(nameOf(earlier))).filter((path) => isWithin(path, hidden))
      result.push(...parents.map((path) => ({ name: path, type: '5', mode: 0o755 })))
    } else if (one.type !== '5' && below.some((earlier) => hidden !== name || earlier.type === '5')) continue
    if (one.type === '1') one.linkname = files.at(-1 - (choice % files.length))
    if (one.type === '1' && (one.linkname ?? name) === name) continue
    if (one.content !== undefined && name === cleaned(one.name)) files.push(name)
    result.push(one)
  }
  return result
}

export function generateImages(seed: number, count: number): GeneratedImage[] {
  return fc.sample(image, { seed, numRuns: count, unbiased: true }).map(({ layers, repeatsFirst, compression }) => {
    const files: string[] = []
    const made = layers.map((one) => ({ ...one, entries: conforming(one.entries, files) }))
    return { layers: repeatsFirst ? [...made, made[0]] : made, compression }
  })
}
