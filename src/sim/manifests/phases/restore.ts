/** Returns the pods to the nodes that they had after the installation and the upgrade. */
import type { Rehearsal } from '../rehearsal.js'

const schedulerActor = 'scheduler'

/** A pod that no longer fits on its node goes where the scheduler puts it. */
export function restorePlacement(run: Rehearsal, step: string): Promise<void> {
  const { supervisor } = run.sim
  return run.placement.restore(async (moved) => {
    run.ledger.beginPhase(step, 'restore placement')
    // The old pods could keep their replacements off a node.
    await supervisor.stopChild(schedulerActor)
    await run.deletePods(moved)
    await supervisor.restart(schedulerActor)
    await run.settle()
  })
}
