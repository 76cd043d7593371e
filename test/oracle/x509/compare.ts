/** Compares Troupe's and Go's results for a certificate case: the verdict and the parsed fields, but not the reason for a refusal. */
import { isDeepStrictEqual } from 'node:util'
import { caseNamed } from './cases.js'
import { type GoOutcome, goOutcomes } from './go.js'
import { knownReasonOf } from './known.js'
import { type Input, type Outcome, troupeOutcome } from './troupe.js'

export interface Case {
  readonly name: string
  readonly input: Input
  readonly go: GoOutcome
}

export interface Comparison extends Case {
  readonly troupe: Outcome
  readonly differs: boolean
  /** Why the difference does not fail a run. */
  readonly known?: string
}

export function casesNamed(names: readonly string[]): Case[] {
  const inputs = names.map(caseNamed)
  const outcomes = goOutcomes(inputs)
  return names.map((name, i) => ({ name, input: inputs[i], go: outcomes[i] }))
}

export const isAccepted = ({ refusal }: Outcome): boolean => refusal === undefined

export function compare(one: Case, outcomeOf = troupeOutcome): Comparison {
  try {
    const troupe = outcomeOf(one.input)
    const differs = isAccepted(one.go) !== isAccepted(troupe) || !isDeepStrictEqual(one.go.parsed, troupe.parsed)
    const known = differs ? knownReasonOf(one.input, one.go, troupe) : undefined
    return { ...one, troupe, differs, known }
  } catch (error) {
    return { ...one, troupe: { parsed: [], refusal: `crashed: ${(error as Error).stack}` }, differs: true }
  }
}

export const isFailure = ({ differs, known }: Comparison): boolean => differs && !known

export function describe({ name, go, troupe, differs, known }: Comparison): string {
  const side = (own: Outcome, other: Outcome): string => {
    const fields = own.parsed.map((one, i) => (isDeepStrictEqual(one, other.parsed[i]) ? '' : `; #${i} parses as ${JSON.stringify(one)}`))
    return (own.refusal ?? 'accepted') + fields.join('')
  }
  const heading = `${name} ${differs ? 'differs' : 'agrees'}${known ? ` (known: ${known})` : ''}`
  return `${heading}\n    Go:     ${side(go, troupe)}\n    Troupe: ${side(troupe, go)}`
}
