/** The garbage collector's watches are woken in batches, and still get every event once and in order. */
import t from 'tap'
import { createRandom } from '../../../src/base/random.js'
import { omitManagedFieldsHeader } from '../../../src/kubernetes/api/meta/headers.js'
import { garbageCollectorDefinition } from '../../../src/kubernetes/controllers/garbage-collector/definition.js'
import { createResourceHarness } from '../../support/resource-harness.js'

const pathOf = (namespace: string) => `/api/v1/namespaces/${namespace}/configmaps`

/** Returns the list to which the informer's events are added, with their batch and the time of their arrival. */
async function follow(harness, name: string) {
  const given = { headers: { [omitManagedFieldsHeader]: 'true' }, sender: { role: 'controller', name, incarnation: 1 } }
  const answer = await harness.resources.handler(harness.call('GET', `${pathOf('default')}?watch=1&labelSelector=seen`, undefined, given))
  const events = []
  const read = async () => {
    for await (const batch of answer.events)
      for (const { type, served } of batch)
        events.push({ what: `${type} ${served.object.metadata.resourceVersion}`, batch, atMs: harness.context.clock.monotonic() })
  }
  void read()
  return events
}

t.test('random writes reach the collector as they reach any informer, at most 10 ms later and in fewer batches', async (t) => {
  for (let seed = 1; seed <= 10; seed++) {
    const random = createRandom(seed)
    const harness = await createResourceHarness({ seed })
    const [batched, prompt] = [await follow(harness, garbageCollectorDefinition.name), await follow(harness, 'scheduler')]
    for (let i = 0; i < 150; i++) {
      const path = pathOf(random.chance(0.8) ? 'default' : 'kube-system')
      const metadata = { name: `c-${random.below(5)}`, labels: random.chance(0.7) ? { seen: `${i}` } : {} }
      const [method, suffix] = random.pick([
        ['POST', ''],
        ['PUT', `/${metadata.name}`],
        ['DELETE', `/${metadata.name}`],
      ])
      await harness.ask(method, path + suffix, method === 'DELETE' ? undefined : { metadata })
      await harness.pass(random.pick([0, 1, 1, 2, 3, 30]))
    }
    await harness.pass(10)
    const whatOf = (events) => events.map(({ what }) => what)
    const batchesOf = (events) => new Set(events.map(({ batch }) => batch)).size
    t.strictSame(whatOf(batched), whatOf(prompt))
    t.ok(batched.every(({ atMs }, i) => atMs - prompt[i].atMs <= 10))
    t.ok(batchesOf(batched) < batchesOf(prompt), `${batchesOf(batched)} batches against ${batchesOf(prompt)}`)
    harness.stop()
  }
})
