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
/** Kubernetes 1.36 is built with Go 1.26, and other releases have other X.509 rules. Go downloads this toolchain if it has to. */
const env = { ...process.env, GOTOOLCHAIN: 'go1.26.8', CGO_ENABLED: '0', GODEBUG: '' }

export const noGo = `Go is missing, or cannot download ${env.GOTOOLCHAIN}: install it, or set TROUPE_GO`

/** Returns the toolchain's version, or undefined if it is missing. */
export function goVersion(): string | undefined {
  return /go1\.\S+/.exec(spawnSync(go, ['version'], { encoding: 'utf8', env }).stdout ?? '')?.[0]
}

export function goOutcomes(inputs: readonly Input[]): GoOutcome[] {
  const lines = inputs.map(({ sent, roots, request, host, now }) =>
    JSON.stringify({ sent: sent.map(toBase64), roots: roots.map(toBase64), request: request && toBase64(request), host, now }),
  )
  const output = execFileSync(go, ['run', source], { input: lines.join('\n'), encoding: 'utf8', env, maxBuffer: 2 ** 28 })
  return output
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
}
