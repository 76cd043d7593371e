/** Finds many values in a text in one pass, and also what is left of a value where the text was cut. */
import { shownCredentialsIn } from './credentials.js'
import type { Span } from './decodings.js'

/** Shorter values, such as "admin" or "5432", would garble unrelated text. */
const lengthMin = 6
/** So would the words of Kubernetes' own messages. */
const commonWords = new Set(
  (
    'default secret secrets password kubernetes system cluster service container namespace status message reason running pending failed ' +
    'succeeded warning normal created started deleted enabled disabled localhost'
  ).split(' '),
)
/** A token is also found by its pieces, because base64 is often wrapped into lines. */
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

/** The next hash of a window that slides over a text. Thirty bits hold the last `lengthMin` characters, at five bits each. */
const roll = (hash: number, code: number): number => ((hash << 5) | (code & 31)) & 0x3fffffff

export class ValueIndex {
  readonly #values = new Map<string, Value>()
  /** The first and the last characters of each value, and some in between, by their hash. */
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

  /** Matches can overlap. */
  find(text: string): Match[] {
    const matches: Match[] = []
    /** How far each value has been compared. Without it, a text of one repeated character would take quadratic time. */
    const compared = new Map<Value, number>()
    for (let next = 1, hash = 0; next <= text.length; next++) {
      hash = roll(hash, text.charCodeAt(next - 1))
      const anchors = next >= lengthMin && this.#anchors.get(hash)
      if (!anchors) continue
      for (const { value, offset } of anchors) {
        if (next <= (compared.get(value) ?? 0)) continue
        const origin = next - lengthMin - offset
        let [start, end] = [next - lengthMin, next - lengthMin]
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

/** A PIN must not garble a time or a resourceVersion. */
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
  const [before, after] = [text.slice(Math.max(0, start - 4), start), text.slice(end, end + 4)]
  const [isHead, isTail] = [offset === 0, offset + part.length === length]
  if ((isHead && /^ ?(?:\.\.|…)/.test(after)) || (isTail && /(?:\.\.|…) ?$/.test(before))) return true
  const isAtEdge = (isHead && /^(?:$|[\s"])/.test(after)) || (isTail && /(?:^|[\s"])$/.test(before))
  return isAtEdge && part.length >= (isOrdinary ? 16 : 8) && !(isOrdinary && value.sparesNames)
}
