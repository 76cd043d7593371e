/** Runs cases through reference.go. */
import { execFileSync, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { toBase64 } from '../../../src/base/bytes.js'
import type { Input, Outcome } from './troupe.js'

export interface GoOutcome extends Outcome {
  readonly hasIrregularRanges: boolean
}

const go = process.env['TROUPE_GO'] ?? 'go'
const source = join(import.meta.dirname, '../../../../test/oracle/x509/reference.go')

export const noGo = 'Go 1.27 or newer is missing: install it, or set TROUPE_GO'

/** Returns Go's version, or undefined if Go is missing or older than 1.26, which has other X.509 rules. */
export function goVersion(): string | undefined {
  const [version, minor] = /go1\.(\d+)\S*/.exec(spawnSync(go, ['version'], { encoding: 'utf8' }).stdout ?? '') ?? []
  return Number(minor) >= 26 ? version : undefined
}

export function goOutcomes(inputs: readonly Input[]): GoOutcome[] {
  const lines = inputs.map(({ sent, roots, request, host, now }) =>
    JSON.stringify({ sent: sent.map(toBase64), roots: roots.map(toBase64), request: request && toBase64(request), host, now }),
  )
  const env = { ...process.env, CGO_ENABLED: '0', GODEBUG: '' }
  const output = execFileSync(go, ['run', source], { input: lines.join('\n'), encoding: 'utf8', env, maxBuffer: 2 ** 28 })
  return output
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
}
