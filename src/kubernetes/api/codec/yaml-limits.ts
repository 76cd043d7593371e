/** The limits of a YAML text, which are checked while it is parsed. Whoever reads the text has already limited its bytes. */

/**
 * The maximum nesting depth of a document. The parser is recursive, and if V8 runs out of stack while it compiles a regular expression, it
 * aborts the process instead of throwing. The limit must therefore leave a wide margin, even on the smallest stack (984 KiB).
 */
export const depthMax = 250

/** Tokens in a document. Words, punctuation and runs of spaces are tokens, and each takes about 400 bytes of heap during parsing. */
export const tokensMax = { body: 400_000, file: 3_000_000 }

/** The most bytes that expanding aliases may add to a text, over all its documents. A node counts as `nodeBytes` plus its string length. */
export const expansionBytesMax = 8 * 2 ** 20
export const nodeBytes = 16

export const tooDeep = 'yaml: exceeded max depth'
export const tooManyAliases = 'yaml: document contains excessive aliasing'
export const tooManyTokens = (max: number): string => `yaml: document has more than ${max} tokens; use JSON`
