/** Key ranges as in the store's protocol. Keys are ordered by their UTF-8 bytes, which is the same as code point order. */

export interface KeyRange {
  readonly key: string
  readonly end?: string | undefined
}

/** Without `end` the range is the single key, and with `end` '\0' it has no upper bound. Otherwise `end` is exclusive. */
export function isInRange(key: string, { key: low, end }: KeyRange): boolean {
  if (end === undefined) return key === low
  return compareKeys(key, low) >= 0 && (end === '\0' || compareKeys(key, end) < 0)
}

/** Compares keys by their UTF-8 bytes. */
export function compareKeys(a: string, b: string): number {
  const length = Math.min(a.length, b.length)
  for (let i = 0; i < length; i++) {
    const left = a.charCodeAt(i)
    const right = b.charCodeAt(i)
    // A surrogate pair encodes a code point above that of any single UTF-16 unit.
    if (left !== right) return Number(isSurrogate(left)) - Number(isSurrogate(right)) || left - right
  }
  return a.length - b.length
}

function isSurrogate(unit: number): boolean {
  return unit >= 0xd800 && unit < 0xe000
}
