/** Limits how often an object with many dependents is reconciled. */
import { sleep } from '../../../base/clock.js'
import type { ControllerKit } from './controller.js'

const unpacedObjectsMax = 200
const pauseMsPerObject = 0.1
const pauseMsMax = 1000

/**
 * Call at the end of a reconcile that read `objects` objects. Each change to one of them queues the key again, so n changes would
 * cost n² reads. While the worker pauses, the queue merges those changes into one reconcile. Small workloads never pause.
 */
export async function pace({ context }: Pick<ControllerKit, 'context'>, objects: number): Promise<void> {
  if (objects > unpacedObjectsMax) await sleep(context.clock, Math.min(pauseMsMax, objects * pauseMsPerObject), context.signal)
}
