/** The build's text replacements. One that matches nothing is an error: the code has changed, and would ship without the rewrite. */

/** A replacement over several texts, of which at least one must match. `pattern` is a string or a global regular expression. */
export function replacement(pattern, where) {
  let hasMatched = false
  return {
    apply(text, by) {
      const replaced = text.replaceAll(pattern, by)
      hasMatched ||= replaced !== text
      return replaced
    },
    assertMatched() {
      if (!hasMatched) throw new Error(`The build's replacement of ${pattern} matches nothing in ${where}`)
    },
  }
}

export function mustReplace(text, pattern, by, where) {
  const { apply, assertMatched } = replacement(pattern, where)
  const replaced = apply(text, by)
  assertMatched()
  return replaced
}
