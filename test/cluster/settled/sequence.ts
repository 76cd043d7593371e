/** Runs one generated sequence of test/oracle/controllers in the simulator, and audits settled() after each step. */
import { createRandom } from '../../../src/base/random.js'
import { epochMs } from '../../../src/cluster/sim/timeline.js'
import { apiVersions } from '../../oracle/controllers/kinds.js'
import { actAsKubelet, addNode, sharedNode } from '../../oracle/controllers/kubelet.js'
import { startPlane } from '../../oracle/controllers/planes.js'
import { kubeletActionsMax } from '../../oracle/controllers/play.js'
import { sequenceAt } from '../../oracle/controllers/sequences.js'
import { Space, unlessRefused } from '../../oracle/controllers/space.js'
import { nodesOf } from '../../oracle/controllers/steps.js'
import { type AuditResult, audited } from './audit.js'
import { SimulatedPlane } from './plane.js'

/**
 * How long the cluster is observed after the last step. This exceeds the period of every periodic check, and a Deployment's progress
 * deadline.
 */
const longestMs = 11 * 60_000
/**
 * How long the cluster may be observed after other steps. After a short time, a step's timers are still pending when the next step starts.
 */
const observationsMs = [1_100, 1_100, 35_000, 35_000, 70_000, 370_000]

/**
 * `name` selects the sequence, as in "2/autoscaler/0". It also seeds the choice between Troupe's own kubelets and actAsKubelet(), which
 * writes a kubelet's updates through the API. `limitMs` is the longest time for which the cluster is observed after a step.
 */
export function auditSequence(name: string, limitMs = longestMs): Promise<AuditResult> {
  const { family, steps } = sequenceAt(name, epochMs)
  const random = createRandom(`settled ${name}`)
  const hasKubelets = random.chance(0.5)
  const nodes = [sharedNode, ...nodesOf(family, 'case00001')]
  return audited({ seed: name, nodes: hasKubelets ? nodes : 0, hasMetrics: hasKubelets }, async (audit, { context }) => {
    const plane = new SimulatedPlane(context)
    const space = new Space(plane, 1)
    space.rest = (quietMs) => audit.check('a part of a step', quietMs).then(() => true)
    audit.follow((type, object) => apiVersions.has(object.kind) && plane.observe(type, object))
    await startPlane(plane)
    await space.create('Namespace', '{ns}')
    for (const node of hasKubelets ? [] : nodes) await addNode(plane, node)
    await audit.check('the set-up', 1_000)
    for (const [i, step] of steps.entries()) {
      const text = `step ${i + 1}, ${step.text}`
      await step.run(space).catch(unlessRefused)
      if (hasKubelets) plane.liveNodes.clear()
      for (let left = hasKubelets ? 0 : (step.kubeletActions ?? kubeletActionsMax); left > 0; left--) {
        await audit.check(text, 300)
        if (!(await actAsKubelet(space))) break
      }
      await audit.check(text, Math.min(limitMs, i === steps.length - 1 ? longestMs : random.pick(observationsMs)))
    }
  })
}
