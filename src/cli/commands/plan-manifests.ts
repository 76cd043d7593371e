/** Reads the manifests that a plan's `apply` steps name. The cluster and the simulator get only data, so a saved plan is complete. */
import { resolve } from 'node:path'
import { readManifests } from '../../cluster/threads/handle/drivers/manifests.js'
import { checkManifestCount } from '../../faults/operations/parse.js'
import { parseFault } from '../../faults/plan/parse-fault.js'
import type { Plan, Step } from '../../faults/plan/plan.js'
import { ObjectCounter } from '../../kubernetes/client/object-counter.js'

export async function withManifests(plan: Plan, folder: string): Promise<Plan> {
  const read = async (step: Step, i: number): Promise<Step> => {
    const { fault } = step
    if (fault.type !== 'apply' || typeof fault.manifests !== 'string') return step
    const counter = new ObjectCounter((found) => checkManifestCount(i, found))
    const manifests = await readManifests(resolve(folder, fault.manifests), undefined, counter)
    return { ...step, fault: parseFault({ ...fault, manifests }, `steps[${i}].fault`) }
  }
  return { ...plan, steps: await Promise.all(plan.steps.map(read)) }
}
