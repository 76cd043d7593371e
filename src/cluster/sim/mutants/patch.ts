/** The format of the mutant tables. test/build/mutants.mjs applies the patches during the build. */

/** Replaces one expression in a source file. The match compares syntax trees, so comments and formatting do not matter. */
interface Patch {
  /** The path from the repository root. */
  readonly file: string
  /** Limits the search to the function or method of this name. */
  readonly within?: string
  /** An expression that occurs exactly once. An identifier that starts with `$` is a placeholder, which matches any expression or name. */
  readonly find: string
  /** Which of several matches to replace, from 1. It is for generated mutants, because it breaks silently when the code changes. */
  readonly occurrence?: number
  /** The faulty expression. It may use the placeholders of `find`, and `$0` for the whole match. */
  readonly replace: string
}

export interface MutantDefinition {
  /** The bug, in one sentence. */
  readonly about: string
  readonly patches: readonly Patch[]
}

export type MutantTable = Readonly<Record<string, MutantDefinition>>
