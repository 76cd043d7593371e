/**
 * Watches every object change directly in the store, as one stream in revision order. Invariants are checked on this stream, because no API
 * server fault can hide a change from it.
 */
import type { ObjectEvent } from '../../../faults/verdicts/invariants/observed.js'
import { registryEvents, registryWatch } from '../../../faults/verdicts/invariants/registry-events.js'
import { createStoreClient, type StoreClient } from '../../../store/client.js'
import type { ScenarioContext } from '../scenario-context.js'

/** Calls `observe` with every change, from the first revision until the simulation ends. */
export function observeObjects(
  { context, replicas }: ScenarioContext,
  observe: (event: ObjectEvent) => void,
  store: StoreClient = createStoreClient(context, replicas),
): void {
  context.spawn('observer', async () => {
    for await (const item of store.watch({ ...registryWatch, startRevision: 1 }, { signal: context.signal }))
      for (const event of registryEvents(item, context.clock.monotonic())) observe(event)
  })
}
