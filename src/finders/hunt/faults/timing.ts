/** Faults of timing alone: a restart at rest, a change that arrives while the operator is busy, and pods that are slow to start. */

import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import type { StoredEvent } from '../observer.js'
import { eventsOf, type Recording } from '../recording.js'
import type { ChangePoint, EarlyPoint } from '../types.js'
import { describeChange, type Fault, isAtLeast, type Learned, untilStaleWorkIsDone } from './fault.js'
import { beforeWriteAt, commonWrites, placeFields } from './places.js'

export const restart: Fault<ChangePoint> = {
  fields: { change: isAtLeast(1) },
  effect: 'processes killed',
  points: ({ runs: [run] }) =>
    run.changes.map((_, i) => ({ description: `Restart after ${describeChange(run, i + 1)}`, point: { fault: 'restart', change: i + 1 } })),
  inject(point, run) {
    let isDone = false
    let killed = 0
    return {
      measure: () => killed,
      async atRest() {
        if (isDone || run.changes.length !== point.change) return false
        isDone = true
        run.acted('Killed the operator while it was idle')
        killed = await run.testbed.operator.crash('killed while idle')
        return true
      },
    }
  },
}

const namesIn = (run: Recording, change: number): readonly string[] => run.changes[change - 1]?.names ?? []

/** Whether the change deletes an object that it names. The operator's objects can share that name, so the first event gives the kind. */
export function deletesItsObject(run: Recording, change: number): boolean {
  return namesIn(run, change).some((name) => {
    const events = eventsOf(run, change).filter(({ object }) => object.metadata.name === name)
    return events.some(({ type, object }) => type === 'DELETED' && object.kind === events[0]?.object.kind)
  })
}

/**
 * Whether the next change can be made before the operator has finished this one. It must not depend on the operator's work, so it may
 * only concern objects that this change names and leaves in place, and that the operator did not create.
 */
export function canHurryAfter(run: Recording, change: number): boolean {
  const names = namesIn(run, change)
  const nextNames = namesIn(run, change + 1)
  if (deletesItsObject(run, change) || !nextNames.every((name) => names.includes(name))) return false
  const nextTarget = eventsOf(run, change + 1).find(({ object }) => nextNames.includes(object.metadata.name))
  const isCreatedByOperator = run.writes.some(({ event }) => event.type === 'ADDED' && event.key === nextTarget?.key)
  return nextTarget !== undefined && !isCreatedByOperator
}

export function hasSteps({ testbed, note }: Learned, fault: string): boolean {
  if ('command' in testbed.workload) note(`No ${fault} points: they need a workload of steps.`)
  return 'steps' in testbed.workload
}

export const earlyChange: Fault<EarlyPoint> = {
  fields: { ...placeFields, change: isAtLeast(1) },
  effect: 'writes overtaken by a change',
  points: (learned) =>
    (hasSteps(learned, 'early-change') ? commonWrites(learned) : [])
      .filter(({ place }) => canHurryAfter(learned.runs[0], place.change))
      .map(({ place, text }) => ({
        description: `Change ${place.change + 1} arrives before ${text}`,
        point: { fault: 'early-change', ...place },
      })),
  inject(point, run) {
    let wasOvertaken = false
    const hooks = beforeWriteAt(point, run, async ({ label }) => {
      if (!('steps' in run.testbed.workload)) return
      run.acted(`Held "${label}" until the next change was made`)
      await run.hurry()
      wasOvertaken = run.changes.length > point.change
    })
    return { ...hooks, measure: () => Number(wasOvertaken && eventsOf(run, point.change + 1).length > 0) }
  },
}

/** The pods that these events create and never bind to a node. */
function countUnscheduled(events: readonly StoredEvent[]): number {
  const pods = events.filter(({ object }) => object.kind === 'Pod')
  const bound = new Set(pods.flatMap(({ object }) => ((object as Unstructured).spec.nodeName ? [object.metadata.uid] : [])))
  return pods.filter(({ type, object }) => type === 'ADDED' && !bound.has(object.metadata.uid)).length
}

/** The scheduler does not see new pods, so they stay pending on every runtime. */
export const unreadyPods: Fault<ChangePoint> = {
  fields: { change: isAtLeast(1) },
  effect: 'pods kept pending',
  points(learned) {
    const { runs } = learned
    const addsPods = (change: number): boolean =>
      runs.every((run) => countUnscheduled(eventsOf(run, change).filter(({ type }) => type === 'ADDED')) > 0)
    const changes = runs[0].changes.map((_, i) => i + 1).filter(addsPods)
    return (changes.length > 0 && hasSteps(learned, 'unready-pods') ? changes : []).map((change) => ({
      description: `Pods of ${describeChange(runs[0], change)} are pending${canHurryAfter(runs[0], change) ? ' until after the next change' : ' at first'}`,
      point: { fault: 'unready-pods', change },
    }))
  },
  inject({ change }, run) {
    let heal: (() => Promise<number>) | undefined
    let pending = 0
    async function keepPending(): Promise<void> {
      await untilStaleWorkIsDone(run, run.settleMs)
      if (run.references.every((reference) => canHurryAfter(reference, change))) {
        await run.hurry()
        await untilStaleWorkIsDone(run, run.settleMs)
      }
      pending = countUnscheduled(run.events.slice(run.changes[change - 1]?.offset))
      await heal?.()
      run.acted('Pods are scheduled again')
    }
    return {
      measure: () => pending,
      async beforeChange() {
        if (run.changes.length + 1 !== change || !('steps' in run.testbed.workload)) return
        heal = await run.inject({ type: 'view-frozen' }, { actor: ['scheduler'], verb: ['watch'], resource: ['pods'] })
        run.acted('New pods stay pending')
      },
      afterStep() {
        if (heal && run.changes.length === change) run.hold(keepPending())
      },
    }
  },
}
