/**
 * A controller keeps a cache of what there is, and looks into it before it makes what is missing. The cache is a moment behind; who
 * forgets that makes everything twice. With real informers, and the real note of one's own writes (KEP-5647).
 */
import type { ConfigMap } from '../api/types/core-v1.js'
import { sleep } from '../base/clock.js'
import { blindTrust, createReadYourWrites } from '../client/consistency.js'
import { createInformer } from '../client/informer.js'
import { configMaps } from '../client/resources.js'
import type { Protocol } from '../kernel/protocol.js'
import { mustHold } from '../sim/scenarios/scenario.js'
import type { Stagehand } from '../sim/stagehand.js'
import { actorOf, clientOf, enter } from './actors.js'
import { watchChildren } from './children.js'
import { createJudge, type Lesson } from './lesson.js'

interface ControllerProtocol extends Protocol {
  calls: {
    /** Makes what is missing; false when it cannot know yet, and must be asked again. */
    reconcile: { params: Record<string, never>; result: { readonly done: boolean } }
    synced: { params: Record<string, never>; result: Record<string, never> }
  }
  casts: Record<never, never>
  streams: Record<never, never>
}

const namespace = 'default'
const labels = { owner: 'parent' }
/** How far behind the controller's view is, in milliseconds. */
const lagMs = 300

export const staleCache: Lesson = {
  name: 'stale-cache',
  title: 'The stale cache',
  bug: { name: 'trusts-its-cache', about: 'the controller trusts a cache that does not yet include its own write' },
  question: 'The cache held a valid earlier state. What did the controller know that the cache did not?',
  hints: ['run-to POST', 'run-to reconcile', 'state controller', 'run-to violation'],
  repair:
    'Record the resourceVersion of each write, and reconcile the object again only when the cache has reached it. Listing from the API server on every reconcile also works, but costs more.',
  cast: 'api',
  seed: '1',
  diagram: { actors: ['cluster', 'controller', 'apiserver'], types: ['call', 'result', 'item'], methods: ['request', 'reconcile', 'open'] },
  async play(hand, { buggy }) {
    await enter(hand, { controller: controllerOf(buggy) })
    const controller = hand.context.actor<ControllerProtocol>('controller')
    await controller.call('synced', {})
    await lag(hand)
    const judge = createJudge(hand)
    const children = await watchChildren(hand, judge, { namespace, labels, by: 'controller' })
    // Asked twice, as by two events that come one after the other.
    for (let round = 0; round < 2; round++)
      await hand.until('the controller has reconciled', async () => (await controller.call('reconcile', {})).done)
    await sleep(hand.context.clock, 2 * lagMs)
    await children.close()
    mustHold(judge.violations)
  },
}

/** What the controller watches reaches it late: a slow network, a busy API server. */
async function lag({ stage }: Stagehand): Promise<void> {
  const fault = { id: 'lag', layer: 'api', type: 'lagging', requests: { actor: ['controller'] }, lagMs, scope: 'allowed' } as const
  await stage.faults.fault('apiserver', fault)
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
