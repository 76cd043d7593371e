/** Reads the results of the tests that ran in the guest. */
import { Parser } from 'tap-parser'
import type { GuestRun } from './qemu.js'

export interface GuestResult {
  readonly name: string
  readonly ok: boolean
  readonly details: string
}

/** The guest has every tool, so a skipped test is a failure. The last result is that of the job as a whole. */
export function guestResults({ output, log }: GuestRun): GuestResult[] {
  const results: GuestResult[] = []
  const parser = new Parser()
  parser.on('result', ({ name, ok, skip, todo, diag }) => results.push({ name, ok: ok && !skip && !todo, details: diag?.error ?? '' }))
  parser.end(output)
  const ok = results.length > 0 && parser.ok && output.endsWith('# exit code 0\n')
  return [...results, { name: 'the job ran all its tests and exited with 0', ok, details: `${output.slice(-3000)}\n${log.slice(-2000)}` }]
}
