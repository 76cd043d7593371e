/**
 * Undoes the encodings in which programs print a value. A text is decoded and searched, because one value has too many encoded forms to
 * list.
 */
import { bytesOfBase64, fromUrlAlphabet } from '../../../base/bytes.js'
import { bisect } from '../../../base/lists.js'
import { getOwn } from '../../../base/records.js'

/** A pattern, and a function that decodes one match of it. */
type Decoding = readonly [pattern: RegExp, decode: (match: string) => string]

/** A range of a text. The end is exclusive. */
export interface Span {
  readonly start: number
  readonly end: number
}

export interface DecodedText {
  readonly text: string
  /** Maps a range of the decoded text to the range of the original text from which it was decoded. */
  sourceOf(span: Span): Span
}

/** The most nested encodings to undo. An example is a URL in a JSON log line that a pod's status quotes as JSON. */
const layersMax = 3
const utf8 = new TextDecoder()
const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', b: '\b', f: '\f' }
const entities: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" }

const textOfHex = (text: string): string => utf8.decode(Uint8Array.from(text.match(/[\da-f]{2}/gi) ?? [], (pair) => Number(`0x${pair}`)))

/** Returns the readable runs of `decoded`, or else `match`: most words that look like base64 or hex are neither, and decode to noise. */
const readablePart = (decoded: string, match: string): string => decoded.match(/(?:[^\p{Cc}\ufffd]|[\t\r\n]){6,}/gu)?.join('\n') ?? match

function decodeBase64(match: string): string {
  if (!/.[A-Z\d]/.test(match)) return match
  const digits = fromUrlAlphabet(match).replaceAll('=', '')
  // The encoded part can begin anywhere in the word, as in a path.
  const shifted = [0, 1, 2, 3].map((skipped) => digits.slice(skipped)).map((one) => (one.length % 4 === 1 ? one.slice(0, -1) : one))
  return readablePart(shifted.map((one) => utf8.decode(bytesOfBase64(one))).join('\0'), match)
}

function decodeBackslash(match: string): string {
  if (match.length === 2) return getOwn(escapes, match.charAt(1)) ?? match.charAt(1)
  return match[1] === 'x' ? textOfHex(match) : String.fromCharCode(Number(`0x${match.slice(2)}`))
}

function decodeEntity(match: string): string {
  const name = match.slice(1, -1)
  return name.startsWith('#') ? String.fromCharCode(Number(name.slice(1).replace('x', '0x'))) : (getOwn(entities, name) ?? match)
}

const backslashes: Decoding = [/\\u[\da-fA-F]{4}|(?:\\x[\da-fA-F]{2})+|\\./g, decodeBackslash]
const percents: Decoding = [/(?:%[\da-f]{2})+/gi, textOfHex]
const htmlEntities: Decoding = [/&(?:[a-z]{2,4}|#\d{1,5}|#x[\da-fA-F]{1,4});/g, decodeEntity]

const decodings: readonly Decoding[] = [
  backslashes,
  percents,
  htmlEntities,
  // A space in a URL's query.
  [/\+/g, () => ' '],
  // An escaped single quote: two forms of the shell, and the doubled quote of YAML and SQL.
  [/'\\''|'"'"'|''/g, () => "'"],
  [/[\w+/-]{8,}={0,2}/g, decodeBase64],
  [/[\da-f]{12,}/gi, (match) => readablePart(textOfHex(match), match)],
  // Go prints a []byte, such as a Secret's data, as a list of numbers.
  [/\[\d{1,3}(?: \d{1,3}){5,}\]/g, (match) => readablePart(utf8.decode(Uint8Array.from(match.slice(1, -1).split(' '), Number)), match)],
]

export const withoutBackslashes = (text: string): string => text.replace(...backslashes)
export const withoutPercents = (text: string): string => text.replace(...percents)
export const withoutEntities = (text: string): string => text.replace(...htmlEntities)

/** Returns the text itself, and every distinct text that results from applying up to `layersMax` decodings in a row. */
export function decodingsOf(text: string): DecodedText[] {
  const all = new Map<string, DecodedText>([[text, { text, sourceOf: (span) => span }]])
  for (let layer = 0, done = 0; layer < layersMax; layer++) {
    const latest = [...all.values()].slice(done)
    done = all.size
    for (const source of latest)
      for (const decoding of decodings) {
        const next = decoded(source, decoding)
        if (!all.has(next.text)) all.set(next.text, next)
      }
  }
  return [...all.values()]
}

function decoded(source: DecodedText, [pattern, decode]: Decoding): DecodedText {
  const changes: { readonly from: Span; readonly to: Span }[] = []
  let growth = 0
  const text = source.text.replace(pattern, (match: string, start: number) => {
    const plain = decode(match)
    if (plain === match) return match
    changes.push({ from: { start, end: start + match.length }, to: { start: start + growth, end: start + growth + plain.length } })
    growth += plain.length - match.length
    return plain
  })
  const originOf = (at: number): Span => {
    const change = changes[bisect(0, changes.length, (i) => (changes[i]?.to.start ?? 0) > at) - 1]
    if (change && at < change.to.end) return change.from
    const start = change ? at - change.to.end + change.from.end : at
    return { start, end: start + 1 }
  }
  return { text, sourceOf: ({ start, end }) => source.sourceOf({ start: originOf(start).start, end: originOf(end - 1).end }) }
}
