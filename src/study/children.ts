/** The checker for lessons in which a parent must have at most one child. It watches the store directly, which never lags. */

import { sleep } from '../base/clock.js'
import type { ScenarioContext } from '../sim/scenario-context.js'
import { observeObjects } from '../sim/scenarios/observer.js'
import type { Checker } from './lesson.js'

interface Children {
  readonly namespace: string
  readonly labels: Readonly<Record<string, string>>
  /** The actor to blame if a child has no field manager. */
  readonly by: string
}

/** Long enough for a write to reach the watch. */
const seenMs = 100

/** Reports each surplus child. Resolves once the watch is open, and close() resolves once it has seen all writes. */
export async function watchChildren(
  sim: ScenarioContext,
  checker: Checker,
  { namespace, labels, by }: Children,
): Promise<{ close(): Promise<void> }> {
  const alive = new Set<string>()
  let open = true
  observeObjects(sim, ({ type, object }) => {
    if (!open || object.kind !== 'ConfigMap' || object.metadata.namespace !== namespace) return
    if (Object.entries(labels).some(([key, value]) => object.metadata.labels?.[key] !== value)) return
    const { name, resourceVersion, managedFields } = object.metadata
    if (type === 'DELETED') alive.delete(name)
    else alive.add(name)
    if (type === 'ADDED' && alive.size > 1)
      checker.report(
        {
          invariant: 'AtMostOneChild',
          objects: [...alive].map((child) => `ConfigMap ${namespace}/${child}`),
          message: `the parent has ${alive.size} children, expected 1`,
          ...(resourceVersion ? { resourceVersion } : {}),
        },
        managedFields?.[0]?.manager ?? by,
      )
  })
  await sleep(sim.context.clock, seenMs)
  return {
    async close() {
      await sleep(sim.context.clock, seenMs)
      open = false
    },
  }
}
