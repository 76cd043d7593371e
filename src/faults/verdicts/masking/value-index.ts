/** Finds many values in a text in one pass, and also what is left of a value where the text was cut. */
import { shownCredentialsIn } from './credentials.js'
import type { Span } from './decodings.js'

/** Shorter values, such as "admin" or "5432", are not indexed, because masking them would garble unrelated text. */
const lengthMin = 6
/** The words of Kubernetes' own messages are not indexed either, for the same reason. */
const commonWords = new Set(
  (
    'default secret secrets password kubernetes system cluster service container namespace status message reason running pending failed ' +
    'succeeded warning normal created started deleted enabled disabled localhost'
  ).split(' '),
)
/**
 * Base64 is often wrapped into lines, so a piece of a long token is found too, if it has at least `lengthMin` characters. For that, the
 * token gets an anchor every `step` characters within its first `withinFirst`.
 */
const piece = { lengthMin: 32, step: 16, withinFirst: 8_192 }

interface Value {
  readonly text: string
  /** Whether names that contain the value stay readable. */
  sparesNames: boolean
}

export interface Match extends Span {
  readonly sparesNames: boolean
  readonly isWhole: boolean
}

/** Advances a rolling hash by one character. Its thirty bits hold the last `lengthMin` characters, at five bits each. */
const roll = (hash: number, code: number): number => ((hash << 5) | (code & 31)) & 0x3fffffff

export class ValueIndex {
  readonly #values = new Map<string, Value>()
  /**
   * An anchor is a substring of `lengthMin` characters at `offset` in a value: its start, its end and, for a token, some in between. The
   * map is keyed by the anchor's hash. find() looks up each window of a text here, and extends a hit in both directions.
   */
  readonly #anchors = new Map<number, { readonly value: Value; readonly offset: number }[]>()
  /** The short and the common credentials, which are found only where a text presents them as credentials. */
  readonly #weak = new Set<string>()

  add(text: string, { isCredential, sparesNames }: { readonly isCredential: boolean; readonly sparesNames: boolean }): void {
    if (text.length < lengthMin || commonWords.has(text.toLowerCase())) {
      if (isCredential && !/^(?:true|false|null)$/i.test(text)) this.#weak.add(text)
      return
    }
    const known = this.#values.get(text)
    if (known) {
      known.sparesNames &&= sparesNames
      return
    }
    const value = { text, sparesNames }
    this.#values.set(text, value)
    const hashAt = (offset: number): number => {
      let hash = 0
      for (let at = offset; at < offset + lengthMin; at++) hash = roll(hash, text.charCodeAt(at))
      return hash
    }
    const last = text.length - lengthMin
    const inner = new Map<number, number>()
    if (isToken(text)) for (let at = piece.step; at < Math.min(last, piece.withinFirst); at += piece.step) inner.set(hashAt(at), at)
    for (const offset of new Set([0, last, ...inner.values()])) {
      const anchors = this.#anchors.get(hashAt(offset))
      if (anchors) anchors.push({ value, offset })
      else this.#anchors.set(hashAt(offset), [{ value, offset }])
    }
  }

  /** Returns the places where the text has a value or a truncated part of one. Matches can overlap. */
  find(text: string): Match[] {
    const matches: Match[] = []
    /** For each value, how far the text has been compared with it. This avoids quadratic time on a text of one repeated character. */
    const compared = new Map<Value, number>()
    for (let next = 1, hash = 0; next <= text.length; next++) {
      hash = roll(hash, text.charCodeAt(next - 1))
      const anchors = next >= lengthMin && this.#anchors.get(hash)
      if (!anchors) continue
      for (const { value, offset } of anchors) {
        if (next <= (compared.get(value) ?? 0)) continue
        const origin = next - lengthMin - offset
        let start = next - lengthMin
        let end = next - lengthMin
        while (end < text.length && text[end] === value.text[end - origin]) end++
        if (end < next) continue
        while (start > 0 && text[start - 1] === value.text[start - 1 - origin]) start--
        const isWhole = end - start === value.text.length
        const isFound = isWhole ? !isInNumber(text, { start, end }) : isRemnant(text, { start, end }, value, start - origin)
        if (isFound) matches.push({ start, end, isWhole, sparesNames: value.sparesNames })
        // A later anchor at the value's end must still be tried, unless the value was found.
        compared.set(value, isFound && isWhole ? end : end - 1)
      }
    }
    if (this.#weak.size > 0)
      for (const { word, end } of shownCredentialsIn(text))
        if (this.#weak.has(word)) matches.push({ start: end - word.length, end, isWhole: true, sparesNames: false })
    return matches
  }
}

const isToken = (text: string): boolean => text.length >= piece.lengthMin && /^[\w+/=.-]+$/.test(text)

/** Whether a match is only part of a longer number. Such a match is ignored, so that a PIN does not garble a time or a resourceVersion. */
const isInNumber = (text: string, { start, end }: Span): boolean =>
  /^\d+$/.test(text.slice(start, end)) && /\d/.test(text.charAt(start - 1) + text.charAt(end))

/**
 * Whether a partial match, which starts at `offset` in the value, is a truncated or line-wrapped copy of it. Ordinary words can match by
 * coincidence, so they need stronger evidence.
 */
function isRemnant(text: string, { start, end }: Span, value: Value, offset: number): boolean {
  const { length } = value.text
  const part = text.slice(start, end)
  const isOrdinary = /^[A-Z]?[a-z\s./:_-]*$/.test(part)
  if (!isOrdinary && part.length >= piece.lengthMin && isToken(value.text)) return true
  const before = text.slice(Math.max(0, start - 4), start)
  const after = text.slice(end, end + 4)
  const isHead = offset === 0
  const isTail = offset + part.length === length
  if ((isHead && /^ ?(?:\.\.|…)/.test(after)) || (isTail && /(?:\.\.|…) ?$/.test(before))) return true
  const isAtEdge = (isHead && /^(?:$|[\s"])/.test(after)) || (isTail && /(?:^|[\s"])$/.test(before))
  return isAtEdge && part.length >= (isOrdinary ? 16 : 8) && !(isOrdinary && value.sparesNames)
}
