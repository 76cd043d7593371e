/** The output of `troupe sim`: results, replay commands and coverage tables. */

import type { Assessment } from '../../base/obligations.js'
import { shellOf } from '../../base/shell.js'
import { troupeVersion } from '../../base/version.js'
import { type Coverage, missing } from '../../cluster/sim/coverage.js'
import type { RunResult, RunSpec } from '../../cluster/sim/run.js'
import { hasCrashed, hasFailed } from '../../cluster/sim/tally.js'
import { replayLine } from '../../finders/replay-line.js'
import { print, table } from '../output.js'

export interface CompletedRun {
  readonly spec: RunSpec
  readonly result: RunResult
}

export function show({ spec, result }: CompletedRun, json: boolean): void {
  const { coverage: _, goals: __, ...shown } = result
  const isFailed = hasFailed(result)
  print(shown, json, ({ seed, hash, events, virtualMs, message, strategy, about, faults, judged }) =>
    [
      `seed ${seed}  ${verdictOf(result)}  hash ${hash}  ${events} events  ${(virtualMs / 1000).toFixed(3)} s virtual${
        judged === undefined ? '' : `  ${judged} operations checked`
      }${spec.strategy === strategy && !strategy.startsWith('directed') ? '' : `  ${strategy}`}${about === undefined ? '' : `  ${about}`}`,
      ...(isFailed ? [message] : []),
      ...(result.explanation ?? []),
      ...remarksOn(result),
      ...(isFailed && faults ? [`faults: ${faults}`] : []),
      ...(isFailed && (spec.skip || result.plan) ? remainingOf(result, spec.skip) : []),
      ...(isFailed || hasCrashed(result) ? [`replay: ${replayLine(spec, shellOf(process))}`] : []),
    ].join('\n'),
  )
}

/** Lists the scenario's own faults that `skip` has left. The generated requests are many, so they are listed only if there is a `skip`. */
function remainingOf({ injected, requests = [] }: RunResult, skip: readonly number[] | undefined): string[] {
  if (!injected) return []
  const remaining = (isRequest: boolean): string[] =>
    injected.filter((_, i) => !skip?.includes(i + 1) && requests.includes(i + 1) === isRequest)
  return [`faults: ${remaining(false).join(', ') || 'none'}`, ...(skip ? remaining(true) : []).map((request) => `request: ${request}`)]
}

/** A seed replays only in the version that printed it. */
export const versionLine = `Version: Troupe ${troupeVersion}`

/** Prints what a run or a search covered. It goes to stderr, because stdout has one entry for each run. */
export function showAssessment({ outcome, checked, notChecked, hidden }: Assessment, json: boolean): void {
  const lines = [
    ...checked.map((line) => `Checked: ${line}`),
    ...notChecked.map((line) => `Not checked: ${line}`),
    versionLine,
    `Outcome: ${outcome}`,
  ]
  process.stderr.write(`${json ? JSON.stringify({ outcome, checked, notChecked, hidden, troupeVersion }) : lines.join('\n')}\n`)
}

function verdictOf(result: RunResult): string {
  if (hasFailed(result)) return 'FAILED'
  if (result.outcome === 'inconclusive') return 'INCONCLUSIVE'
  if (hasCrashed(result)) return 'ok, but an actor crashed'
  return result.hasIdleFault ? 'ok, but a fault never took effect' : 'ok'
}

/** One line for each crash that the message does not name, each warning, and each thing that was not checked. */
export function remarksOn({ message = '', crashes = [], warnings = [], unchecked = [] }: Partial<RunResult>): string[] {
  return [
    ...crashes
      .filter(({ fatal }) => !(fatal && message))
      .map(
        ({ actor, message, count, expected }) =>
          `${expected ? 'expected ' : ''}crash: ${actor}${count > 1 ? ` (${count} times)` : ''}: ${message}`,
      ),
    ...warnings.map((warning) => `warning: ${warning}`),
    ...unchecked.map((reason) => `not checked: ${reason}`),
  ]
}

/** Tables of the messages, exits and faults that a sweep covered, and of the messages that it never delivered. */
export function describeCoverage(coverage: Coverage): string {
  const { delivered, ended, faults } = coverage
  const rows = Object.entries(delivered)
    .map(([key, count]) => [...key.split('\t'), String(count)])
    .sort((a, b) => (a.join() < b.join() ? -1 : 1))
  const never = missing(coverage)
  const ends = Object.entries(ended).map(([key, count]) => [...key.split('\t'), String(count)])
  const acted = Object.entries(faults)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([type, { injections, hits }]) => [type, String(injections), hits === 0 ? 'never' : String(hits)])
  return [
    table(['ROLE', 'STATE', 'MESSAGE', 'DELIVERED'], rows),
    table(
      ['NEVER DELIVERED TO', 'STATE', 'MESSAGE'],
      never.map(({ role, state, message }) => [role, state === '*' ? 'any' : state, message]),
    ),
    table(['ROLE', 'EXIT REASON', 'TIMES'], ends.sort()),
    ...(acted.length > 0 ? [table(['FAULT', 'INJECTIONS', 'HITS'], acted)] : []),
    `State and message pairs: ${rows.length} covered, ${never.length} not covered`,
  ].join('\n\n')
}
