/**
 * An interest is a list of terms that describes the objects that an informer needs. An informer with an interest must cache exactly the
 * objects that match any term, however the objects and the interest change.
 */
import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import { createRandom } from '../../../src/base/random.js'
import { covers, interestIn, termOf } from '../../../src/kubernetes/api/meta/interest.js'
import { interestOption } from '../../../src/kubernetes/client/client.js'
import { createReadYourWrites } from '../../../src/kubernetes/client/consistency.js'
import { createInformer } from '../../../src/kubernetes/client/informer.js'
import { configMaps } from '../../../src/kubernetes/client/resources.js'
import { playTests } from '../../support/simulated-cluster.js'

const namespace = 'default'
const termFor = (app) => ({ namespace, labels: { app } })
const versions = (objects) => objects.map(({ metadata }) => `${metadata.name}@${metadata.resourceVersion}`).sort()

t.test('a term includes an object only if every field matches', async (t) => {
  const owner = { kind: 'Job', controller: true }
  const pod = termOf({ namespace: 'a', labels: { app: 'web' }, finalizers: ['f'], ownerReferences: [{ kind: 'Node' }, owner] })
  for (const term of [{}, { namespace: 'a', controller: 'Job', labels: { app: 'web' }, finalizers: ['f'] }]) t.ok(covers([term], pod))
  const others = [
    { namespace: 'b' },
    { controller: '' },
    { controller: 'Node' },
    { labels: { app: 'web', tier: '' } },
    { finalizers: ['g'] },
  ]
  t.notOk(covers(others, pod))
  t.notOk(covers([], pod))
  t.notOk(covers([{ namespace: 'a' }], { labels: { app: 'web' } }), 'one namespace does not cover a term for all of them')
})

t.test('too many terms lose their namespaces and labels', async (t) => {
  const terms = (namespaces) =>
    Array.from({ length: 999 }, (_, i) => ({ namespace: `n${i % namespaces}`, controller: '', labels: { i: `${i}` } }))
  t.same(interestIn(terms(1).slice(0, 3)), terms(1).slice(0, 3))
  t.same(interestIn(terms(2)), [{ controller: '' }])
  t.same(interestIn(terms(999)), [{ controller: '' }])
})

/** Starts an informer of ConfigMaps for the values of the label `app` in `wanted`. It stops with the test. */
function watchApps(t, hand, client, wanted) {
  const stop = new AbortController()
  const informer = createInformer(hand.context, client, configMaps, { interest: () => [...wanted].map(termFor), signal: stop.signal })
  hand.context.spawn('informer', () => informer.run())
  t.teardown(() => stop.abort())
  return informer
}

/** Upstream's API server does not know interests, so it sends everything. */
const unfiltered = (client) => ({
  ...client,
  list: (resource, options) => client.list(resource, { ...options, [interestOption]: undefined }),
  watch: (resource, options) => client.watch(resource, { ...options, [interestOption]: undefined }),
})
/** Delays lists, so that writes fall between the watch's position and the list. */
const slow = (client, clock) => ({ ...client, list: (...args) => sleep(clock, 200).then(() => client.list(...args)) })

/** Returns a test that makes random writes and changes of interest, and compares the informer's cache with a list after each round. */
const changeEverything =
  (clientOf) =>
  async (t, { hand, client, create, remove }) => {
    const random = createRandom(t.name)
    const apps = ['a', 'b', 'c', 'd']
    const wanted = new Set()
    const informer = watchApps(t, hand, slow(clientOf(client), hand.context.clock), wanted)
    const newest = new Map()
    const wentBack = []
    const see = ({ metadata: { name, resourceVersion } }) => {
      if (Number(resourceVersion) < newest.get(name)) wentBack.push(name)
      newest.set(name, Number(resourceVersion))
    }
    informer.addHandler({ add: see, update: (_old, object) => see(object) })
    const names = new Set()
    let writes = 0
    const write = async (likelyApp) => {
      const name = `c${random.below(4)}`
      const metadata = { name, labels: { app: random.pick([likelyApp, random.pick(apps)]), write: `${writes++}` } }
      if (!names.has(name)) await create(configMaps, { metadata }).then(() => names.add(name))
      else if (random.below(5) === 0) await remove(configMaps, name).then(() => names.delete(name))
      else await client.patch(configMaps, name, 'merge', { metadata }, { namespace })
    }
    await informer.synced()
    for (let round = 0; round < 60; round++) {
      const app = random.pick(apps)
      wanted.delete(random.pick(apps))
      wanted.add(app)
      const covered = informer.cover(termFor(app))
      for (let i = random.below(6); i > 0; i--) await write(app)
      await covered
      await sleep(hand.context.clock, 500)
      const { items } = await client.list(configMaps, { namespace })
      const expected = items.filter((one) => !informer.excludes(one))
      if (!t.same(versions(informer.cache.list()), versions(expected)) || informer.excludes({ metadata: termFor(app) }))
        return t.fail(`round ${round}`)
    }
    t.same(wentBack, [], 'no handler saw an older version after a newer one')
    for (const name of names) await remove(configMaps, name)
  }

await playTests(
  t,
  'interest',
  {
    'the cache follows random writes and changes of interest': changeEverything((client) => client),
    'the cache follows random writes even if the server ignores the interest': changeEverything(unfiltered),
    'the server sends only the objects that were or are included': async (t, { client, create }) => {
      const options = { [interestOption]: [termFor('in')] }
      for (const app of ['in', 'out']) await create(configMaps, { metadata: { name: app, labels: { app } } })
      const { items, resourceVersion } = await client.list(configMaps, options)
      t.same(
        items.map(({ metadata }) => metadata.name),
        ['in'],
      )
      const label = (name, app) => client.patch(configMaps, name, 'merge', { metadata: { labels: { app } } }, { namespace })
      for (const [name, app] of [
        ['out', 'other'],
        ['in', 'left'],
        ['in', 'other'],
        ['out', 'in'],
      ])
        await label(name, app)
      const events = []
      for await (const { type, object } of await client.watch(configMaps, { ...options, resourceVersion, timeoutSeconds: 1 }))
        events.push(`${type} ${object.metadata.name} app=${object.metadata.labels.app}`)
      t.same(events, ['MODIFIED in app=left', 'MODIFIED out app=in'])
    },
    'a write that takes an object out of the interest is observed once the object has left the cache': async (
      t,
      { hand, client, create },
    ) => {
      const before = await create(configMaps, { metadata: { name: 'mine', labels: { app: 'mine' } } })
      const informer = watchApps(t, hand, client, ['mine'])
      await informer.synced()
      const writes = createReadYourWrites()
      // The server sends no event for a later write to an excluded object, so the informer never reaches this version.
      writes.wrote('key', informer, { metadata: { ...before.metadata, labels: {}, resourceVersion: '999999' } })
      t.notOk(writes.fresh('key'))
      await client.patch(configMaps, 'mine', 'merge', { metadata: { labels: null } }, { namespace })
      await hand.until('the object has left', async () => informer.cache.size === 0)
      t.ok(writes.fresh('key'))
    },
  },
  0,
)
