/** User-supplied regular expressions have Go's syntax and semantics (RE2). Matching takes linear time for every pattern. */
import { RE2JS } from 're2js'

export type Regex = RE2JS

const compiled = new Map<string, RE2JS | string>()
const compiledMax = 1000

/** The compiled pattern, or Go's error message. */
export function regexOf(pattern: string): RE2JS | string {
  const known = compiled.get(pattern)
  if (known !== undefined) return known
  let regex: RE2JS | string
  try {
    regex = RE2JS.compile(pattern)
  } catch (error) {
    regex = error instanceof Error ? error.message : String(error)
  }
  if (compiled.size >= compiledMax) compiled.clear()
  compiled.set(pattern, regex)
  return regex
}
