/** `*` matches any text and `?` any one character. Unlike a regular expression, it takes at most quadratic time. */
export function matchesWildcard(pattern: string, text: string): boolean {
  let p = 0
  let t = 0
  let star = -1
  let resume = 0
  while (t < text.length) {
    if (pattern[p] === '*') [star, resume] = [p++, t]
    else if (pattern[p] === '?' || pattern[p] === text[t]) [p, t] = [p + 1, t + 1]
    else if (star >= 0) [p, t] = [star + 1, ++resume]
    else return false
  }
  return /^\**$/.test(pattern.slice(p))
}
