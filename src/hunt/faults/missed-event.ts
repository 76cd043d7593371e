/** Watches stall and then end with 410 Gone, as after a network outage, so the operator must list again. */

import { eventsOf } from '../recording.js'
import type { MissedPoint } from '../types.js'
import {
  type Candidate,
  describeChange,
  type Fault,
  type Injector,
  isAtLeast,
  type Learned,
  type RunControl,
  untilStaleWorkIsDone,
} from './fault.js'
import { allWatches, countVisible, freezeWatches } from './withheld.js'

export const missedEvent: Fault<MissedPoint> = {
  fields: { change: isAtLeast(1), through: (value, { change }) => isAtLeast(Number(change))(value) },
  effect: 'events withheld',
  points,
  inject,
}

function points({ runs: [run], note }: Learned): Candidate<MissedPoint>[] {
  const watches = allWatches(run)
  if (watches.length === 0) {
    note('No missed-event points: the operator opened no watch.')
    return []
  }
  const fault = 'missed-event'
  return run.changes.flatMap(({ names }, i): Candidate<MissedPoint>[] => {
    const change = i + 1
    if (countVisible(eventsOf(run, change), watches) === 0) return []
    const what = describeChange(run, change)
    const through = 1 + run.changes.findIndex((later, j) => j > i && later.names.some((name) => names.includes(name)))
    const one = { description: `Missed events of ${what}`, point: { fault, change, through: change } } as const
    return through > 0
      ? [one, { description: `Missed events from ${what} through change ${through}`, point: { fault, change, through } }]
      : [one]
  })
}

function inject({ change, through }: MissedPoint, run: RunControl): Injector {
  const { operator, settings } = run.testbed
  let unfreeze: (() => Promise<number>) | undefined
  let withheld = 0
  let resumed: Promise<void> | undefined
  async function expireWatches(): Promise<void> {
    operator.awaitWatches(operator.watches())
    const heal = await run.inject({ type: 'view-past' }, { verb: ['watch'] })
    const ended = await heal()
    const events = (await unfreeze?.()) ?? 0
    // A watch that stayed open gets its events after all.
    if (ended > 0) withheld = events
    run.acted("The operator's watches ended with 410 Gone")
  }
  async function resume(idleMs: number): Promise<void> {
    if (unfreeze && !resumed) await untilStaleWorkIsDone(run, idleMs)
    if (unfreeze) resumed ??= expireWatches()
    await resumed
  }
  return {
    measure: () => withheld,
    isActive: () => unfreeze !== undefined && !resumed,
    async beforeChange() {
      if (run.changes.length + 1 !== change) return
      unfreeze = await freezeWatches(run, { verb: ['watch'] })
      run.acted("The operator's watches stopped delivering events")
      // The workload may be waiting for the operator.
      run.track(resume(2 * settings.settleMs))
    },
    afterChange: async () => (run.changes.length >= through ? resume(settings.settleMs / 2) : resumed),
    afterWorkload: () => resume(0),
  }
}
