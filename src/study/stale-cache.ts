/**
 * A controller checks its informer cache before it creates a missing child. The cache lags behind the controller's own write, so it creates
 * the child twice. The fix uses the real read-your-writes tracker (KEP-5647).
 */
import type { ConfigMap } from '../api/types/core-v1.js'
import { sleep } from '../base/clock.js'
import { blindTrust, createReadYourWrites } from '../client/consistency.js'
import { createInformer } from '../client/informer.js'
import { configMaps } from '../client/resources.js'
import type { Protocol } from '../kernel/protocol.js'
import type { ScenarioContext } from '../sim/scenario-context.js'
import { mustHold } from '../sim/scenarios/scenario.js'
import { actorOf, clientOf, startActors } from './actors.js'
import { watchChildren } from './children.js'
import { createChecker, type Lesson } from './lesson.js'

interface ControllerProtocol extends Protocol {
  calls: {
    /** Creates the child if it is missing. `done` is false if the cache is stale and the caller must retry. */
    reconcile: { params: Record<string, never>; result: { readonly done: boolean } }
    synced: { params: Record<string, never>; result: Record<string, never> }
  }
  casts: Record<never, never>
  streams: Record<never, never>
}

const namespace = 'default'
const labels = { owner: 'parent' }
/** How far the controller's watch lags, in milliseconds. */
const lagMs = 300

export const staleCache: Lesson = {
  name: 'stale-cache',
  title: 'The stale cache',
  bug: { name: 'trusts-its-cache', about: 'the controller trusts a cache that does not yet include its own write' },
  question: 'The cache held a valid earlier state. What did the controller know that the cache did not?',
  hints: ['run-to POST', 'run-to reconcile', 'state controller', 'run-to violation'],
  repair:
    'Record the resourceVersion of each write, and reconcile the object again only when the cache has reached it. Listing from the API server on every reconcile also works, but costs more.',
  topology: 'api',
  seed: '1',
  diagram: { actors: ['cluster', 'controller', 'apiserver'], types: ['call', 'result', 'item'], methods: ['request', 'reconcile', 'open'] },
  async run(sim, { buggy }) {
    await startActors(sim, { controller: controllerOf(buggy) })
    const controller = sim.context.actor<ControllerProtocol>('controller')
    await controller.call('synced', {})
    await lag(sim)
    const checker = createChecker(sim)
    const children = await watchChildren(sim, checker, { namespace, labels, by: 'controller' })
    // Reconcile twice, as two events in quick succession would.
    for (let round = 0; round < 2; round++)
      await sim.until('the controller has reconciled', async () => (await controller.call('reconcile', {})).done)
    await sleep(sim.context.clock, 2 * lagMs)
    await children.close()
    mustHold(checker.violations)
  },
}

/** Delays the controller's watch, as a slow network or a busy API server would. */
async function lag({ faultTarget }: ScenarioContext): Promise<void> {
  const fault = { id: 'lag', layer: 'api', type: 'lagging', requests: { actor: ['controller'] }, lagMs, scope: 'allowed' } as const
  await faultTarget.faults.fault('apiserver', fault)
}

function controllerOf(buggy: boolean) {
  return actorOf<ControllerProtocol>((context) => {
    const client = clientOf(context)
    const informer = createInformer<ConfigMap>(context, client, configMaps, { select: { namespace, labelSelector: 'owner=parent' } })
    const own = buggy ? blindTrust : createReadYourWrites()
    context.spawn('informer', () => informer.run())
    return {
      calls: {
        async synced() {
          await informer.synced()
          return {}
        },
        async reconcile() {
          if (!own.fresh('parent')) return { done: false }
          if (informer.cache.list().length > 0) return { done: true }
          const child = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { generateName: 'child-', namespace, labels } }
          own.wrote('parent', informer, await client.create(configMaps, child))
          return { done: true }
        },
      },
    }
  })
}
