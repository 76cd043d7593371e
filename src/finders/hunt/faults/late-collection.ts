/**
 * The fault `late-collection` pauses the garbage collector during one change (a step of the workload). The dependents of a deleted object
 * are then still there when the operator, or the workload, continues.
 */
import { eventsOf, type Recording } from '../recording.js'
import type { ChangePoint } from '../types.js'
import { describeChange, type Fault, type Injector, isAtLeast, type RunControl, untilStaleWorkIsDone } from './fault.js'
import { deletesItsObject, hasSteps } from './timing.js'

const collectorWatches = { actor: ['garbage-collector-controller'], verb: ['watch'] }

export const lateCollection: Fault<ChangePoint> = {
  fields: { change: isAtLeast(1) },
  effect: 'dependents kept',
  points(learned) {
    const { runs } = learned
    const changes = runs[0].changes.map((_, i) => i + 1).filter((change) => runs.every((run) => collectsIn(run, change)))
    return (changes.length > 0 && hasSteps(learned, 'late-collection') ? changes : []).map((change) => ({
      description: `The garbage collector is late in ${describeChange(runs[0], change)}`,
      point: { fault: 'late-collection', change },
    }))
  },
  inject,
}

/** Whether, in this change, something other than the operator deletes an object after its owner is gone. */
function collectsIn(run: Recording, change: number): boolean {
  const byOperator = new Set(run.writes.map(({ event }) => event))
  const gone = new Set<string | undefined>()
  return eventsOf(run, change).some((event) => {
    const { uid, ownerReferences, deletionTimestamp } = event.object.metadata
    if (event.type === 'DELETED') gone.add(uid)
    const isDeleted = event.type === 'DELETED' || Boolean(deletionTimestamp)
    return isDeleted && !byOperator.has(event) && ownerReferences?.some((owner) => gone.has(owner.uid))
  })
}

function inject({ change }: ChangePoint, run: RunControl): Injector {
  let kept = 0
  let hasStepEnded = false
  function countOrphans(): number {
    const gone = new Set(run.events.flatMap(({ type, object }) => (type === 'DELETED' ? [object.metadata.uid] : [])))
    return run.testbed.observer.objects().filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => gone.has(uid))).length
  }
  /** Resumes the collector once the operator is idle. If the step deleted its object and has ended, the next change is made first. */
  async function delay(heal: () => Promise<number>): Promise<void> {
    await untilStaleWorkIsDone(run, run.settleMs)
    kept = countOrphans()
    if (hasStepEnded && run.references.every((one) => deletesItsObject(one, change) && one.changes.length > change)) {
      await run.hurry()
      await untilStaleWorkIsDone(run, run.settleMs, run.pauseMsIn(change + 1))
    }
    await heal()
    run.acted('The garbage collector caught up')
  }
  return {
    measure: () => kept,
    async beforeChange() {
      if (run.changes.length + 1 !== change || !('steps' in run.testbed.workload)) return
      const heal = await run.inject({ type: 'view-frozen' }, collectorWatches)
      run.acted('The garbage collector stopped')
      run.hold(delay(heal))
    },
    afterStep() {
      hasStepEnded ||= run.changes.length === change
    },
  }
}
