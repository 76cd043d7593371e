/** `npm run oracle -- x509`: a differential fuzzer that compares src/base/pki with Go's crypto/x509. */
import { parseArgs } from 'node:util'
import { pemOfDer } from '../../../src/base/pki/der.js'
import { caseNames, familyOf } from './cases.js'
import { type Comparison, casesNamed, compare, describe, isAccepted, isFailure } from './compare.js'
import { goVersion, noGo } from './go.js'
import type { Input } from './troupe.js'

const batchSize = 2000

const columns: Readonly<Record<string, (one: Comparison) => boolean>> = {
  cases: () => true,
  'Go parses': ({ go }) => !go.parsed.includes(null),
  'Go accepts': ({ go }) => isAccepted(go),
  'Troupe accepts': ({ troupe }) => isAccepted(troupe),
  'known differences': ({ known }) => known !== undefined,
  'other differences': isFailure,
}

function parseOptions(args: string[]): { names: string[]; isReplay: boolean } {
  const options = { seed: { type: 'string' }, count: { type: 'string' }, case: { type: 'string', multiple: true } } as const
  const { seed, count, case: cases } = parseArgs({ args, options }).values
  if (!/^[1-9]\d*$/.test(count ?? '1')) throw new Error(`--count must be a positive whole number, not "${count}"`)
  if (cases && (seed || count)) throw new Error('--case cannot be combined with --seed or --count')
  return { names: cases ?? caseNames(seed ?? '1', Number(count ?? 1000)), isReplay: cases !== undefined }
}

function describeInput({ sent, roots, request, host, now }: Input): string {
  if (request) return pemOfDer(request, 'CERTIFICATE REQUEST')
  const pem = (all: readonly Uint8Array[]): string => all.map((der) => pemOfDer(der, 'CERTIFICATE')).join('')
  const peer = host ? `the server ${JSON.stringify(host)}` : 'a client'
  return `Sent by ${peer} at ${new Date(now).toISOString()}:\n${pem(sent)}Roots:\n${pem(roots)}`
}

/** Runs the cases, and prints the differences and a table of counts. Returns true if every difference is a known one. */
export function compareX509(args: string[]): boolean {
  const { names, isReplay } = parseOptions(args)
  const version = goVersion()
  if (!version) throw new Error(noGo)
  const table: Record<string, Record<string, number>> = {}
  function count(rowName: string, result: Comparison): void {
    const row = (table[rowName] ??= {})
    for (const [column, applies] of Object.entries(columns)) row[column] = (row[column] ?? 0) + Number(applies(result))
  }
  for (let start = 0; start < names.length; start += batchSize)
    for (const one of casesNamed(names.slice(start, start + batchSize))) {
      const result = compare(one)
      if (isReplay) console.log(describeInput(one.input))
      if (isReplay || result.differs) console.log(describe(result))
      count('all', result)
      count(familyOf(one.name), result)
    }
  console.log(`\nCompared with crypto/x509 of ${version}:`)
  console.table(table)
  return table['all']['other differences'] === 0
}
