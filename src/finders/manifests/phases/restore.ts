/** Returns the pods to the nodes that they had after the installation and the upgrade. */
import type { Rehearsal } from '../rehearsal.js'

const schedulerActor = 'scheduler'

/**
 * Deletes the pods that earlier steps have moved, so that their replacements start on the original nodes. A replacement that no longer fits
 * there goes where the scheduler puts it.
 */
export function restorePlacement(run: Rehearsal, step: string): Promise<void> {
  const { supervisor } = run.sim
  return run.placement.restore(async (moved) => {
    run.ledger.beginPhase(step, 'restore placement')
    // The scheduler is stopped until all the old pods are gone, because they could keep a replacement off its node.
    await supervisor.stopChild(schedulerActor)
    await run.deletePods(moved)
    await supervisor.restart(schedulerActor)
    await run.settle()
  })
}
