/** The checker of lessons in which there must be one child at most: watches them where nothing is late, at the store. */

import { sleep } from '../base/clock.js'
import { observeObjects } from '../sim/scenarios/observer.js'
import type { Stagehand } from '../sim/stagehand.js'
import type { Judge } from './lesson.js'

interface Children {
  readonly namespace: string
  readonly labels: Readonly<Record<string, string>>
  /** Who makes them, as far as one can tell; a child's field manager tells better. */
  readonly by: string
}

/** Long enough for what was written to be seen. */
const seenMs = 100

/** Tells the judge of each child that is one too many. Resolves when it watches; close() when it has seen all that was written. */
export async function watchChildren(
  hand: Stagehand,
  judge: Judge,
  { namespace, labels, by }: Children,
): Promise<{ close(): Promise<void> }> {
  const alive = new Set<string>()
  let open = true
  observeObjects(hand, ({ type, object }) => {
    if (!open || object.kind !== 'ConfigMap' || object.metadata.namespace !== namespace) return
    if (Object.entries(labels).some(([key, value]) => object.metadata.labels?.[key] !== value)) return
    const { name, resourceVersion, managedFields } = object.metadata
    if (type === 'DELETED') alive.delete(name)
    else alive.add(name)
    if (type === 'ADDED' && alive.size > 1)
      judge.broken(
        {
          invariant: 'AtMostOneChild',
          objects: [...alive].map((child) => `ConfigMap ${namespace}/${child}`),
          message: `the parent has ${alive.size} children, expected 1`,
          ...(resourceVersion ? { resourceVersion } : {}),
        },
        managedFields?.[0]?.manager ?? by,
      )
  })
  await sleep(hand.context.clock, seenMs)
  return {
    async close() {
      await sleep(hand.context.clock, seenMs)
      open = false
    },
  }
}
