/** The limits of a YAML text. yaml-skim.ts finds most texts that exceed one, and the parser finds the rest. */

/**
 * Nesting of a document. Composing recurses, and where V8 compiles a regular expression with no stack left it does not
 * throw but ends the process: that must stay far away, also on the smallest stack (984 KiB).
 */
export const depthMax = 250

/** Tokens in a document. Words, punctuation and runs of spaces are tokens, and each takes about 400 bytes of heap during parsing. */
export const tokensMax = { body: 400_000, file: 3_000_000 }

/** What aliases may add to one text, in all its documents. A node counts as `nodeBytes` plus the length of its string. */
export const expansionBytesMax = 8 * 2 ** 20
export const nodeBytes = 16

export const tooDeep = 'yaml: exceeded max depth'
export const tooManyAliases = 'yaml: document contains excessive aliasing'
export const tooManyTokens = (max: number): string => `yaml: document has more than ${max} tokens; use JSON`
