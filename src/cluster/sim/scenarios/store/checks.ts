/** The checks of the store at the end of a run: its recovery, and its clients' history. */
import { sleep } from '../../../../base/clock.js'
import { CodedError, messageOf } from '../../../../base/errors.js'
import { checkStoreHistory } from '../../../../faults/verdicts/invariants/check-store.js'
import type { StoreHistory } from '../../../../faults/verdicts/invariants/store-history.js'
import type { Violation } from '../../../../faults/verdicts/invariants/violation.js'
import { createStoreClient } from '../../../../store/client.js'
import type { ScenarioContext } from '../../scenario-context.js'
import type { ScenarioReporter } from '../scenario.js'
import type { Members } from './members.js'

/** The step limit of the linearizability search. A run that exceeds it is inconclusive. */
const stepsOfSearchMax = 300_000

/** Checks the clients' history, reports what was checked to `reporter`, and returns the violations. */
export function checkHistory(sim: ScenarioContext, reporter: ScenarioReporter, history: StoreHistory): readonly Violation[] {
  const checked = checkStoreHistory(history, { stepsMax: stepsOfSearchMax })
  reporter.historyChecked(checked.linearizability.verdict === 'unknown' ? 0 : history.operations.length)
  if (checked.linearizability.verdict === 'unknown') reporter.unchecked(`The linearizability check gave up after ${stepsOfSearchMax} steps`)
  else {
    const measured = history.operations.filter(({ outcome }) => outcome === 'ok').length
    reporter.measured({ measured, met: `linearizability of ${measured} successful operations`, unmet: 'No client operation succeeded' })
  }
  for (const violation of sortedByTime(checked.violations)) sim.violated(violation)
  return checked.violations
}

function sortedByTime(violations: readonly Violation[]): Violation[] {
  return [...violations].sort((a, b) => (a.timeMs ?? Number.POSITIVE_INFINITY) - (b.timeMs ?? Number.POSITIVE_INFINITY))
}

/**
 * Checks that every replica serves reads and transactions within `recoveryMs`, and otherwise rejects with code 'Violated'. If the run
 * removes members on purpose (`removesMembers`), a replica outside the Raft configuration is exempt. If not, such a replica has lost its
 * log and must join again.
 */
export async function recovered(
  { context, replicas }: ScenarioContext,
  { leader, views }: Members,
  recoveryMs: number,
  removesMembers = true,
): Promise<void> {
  const deadline = context.clock.monotonic() + recoveryMs
  for (const name of replicas)
    for (;;) {
      const { voters = [], match = {} } = views.get(leader() ?? '') ?? {}
      const id = views.get(name)?.id ?? 0
      if (removesMembers && voters.length > 0 && !voters.flat().includes(id) && match[id] === undefined) break
      const client = createStoreClient(context, [name])
      const failure = await Promise.all([
        client.range({ key: 'k/' }, { timeoutMs: 500 }),
        client.txn({ compare: [], success: [{ type: 'range', key: 'k/' }], failure: [] }, { timeoutMs: 500 }),
      ]).then(() => undefined, messageOf)
      if (failure === undefined) break
      if (context.clock.monotonic() > deadline)
        throw new CodedError('Violated', `Recovers: ${name} is not responding ${recoveryMs} ms after the faults ended: ${failure}`, {
          details: { symptom: 'Recovers' },
        })
      await sleep(context.clock, 50)
    }
}

/** Returns the number of voters after the run's membership changes. For a joint configuration, it counts the smaller half. */
export function fewestVoters({ names, views, leader }: Members): number {
  const halves = views.get(leader() ?? '')?.voters ?? []
  return Math.min(names.length, ...halves.map(({ length }) => length || names.length))
}
