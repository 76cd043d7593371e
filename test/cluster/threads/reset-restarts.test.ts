/** After a reset, the supervisors treat a killed actor as those of a new cluster do. Crashes stay on record. */
import t from 'tap'
import { startCluster, until } from '../../support/cluster.js'
import { configMap } from '../../support/manifests.js'

t.setTimeout(600_000)
const cluster = await startCluster(t, { nodes: 1, replicas: 3, runtime: 'sim', addons: 'system' })
t.afterEach(() => cluster.reset())

const actorNamed = async (name: string) => (await cluster.actors()).find((actor) => actor.name === name)

/** Kills the actor once it has a thread again, and returns the delay of its restart. */
async function kill(actor: string): Promise<number> {
  await until(`${actor} is killed`, () => cluster.kill(actor))
  let delayMs = Number.NaN
  for await (const { type, fields } of cluster.journal({ actor, kind: 'event' })) if (type === 'restarting') delayMs = fields.delayMs
  return delayMs
}

/** A pause of ten seconds ends a back-off, so a fixed number of kills might not be enough. */
async function killUntilDelayed(actor: string, delayMsMin: number): Promise<void> {
  while ((await kill(actor)) < delayMsMin);
}

const oneOfEachRole = new Map((await cluster.actors()).map(({ role, name }) => [role, name]))
for (const [role, actor] of oneOfEachRole)
  t.test(`the back-off of a ${role} starts again`, { timeout: 120_000 }, async (t) => {
    await killUntilDelayed(actor, 1)
    await cluster.reset()
    t.match((await actorNamed(actor)).state, /^(running|dormant)$/)
    t.notMatch(await cluster.diagnostics(), /Actors with problems|restart|killed/)
    t.equal(await kill(actor), 0)
  })

t.test('a replica that a fault keeps crashing runs again after the reset', async (t) => {
  const { restarts } = await actorNamed('store-2')
  await cluster.chaos.inject({ type: 'disk-full', actors: 'store-2' })
  await until('the full disk stops the replica again and again', async () => {
    await cluster.client.create(configMap(undefined, {}, { generateName: 'c' })).catch(() => {})
    return (await actorNamed('store-2')).restarts > restarts + 5
  })
  await cluster.reset()
  t.equal((await actorNamed('store-2')).state, 'running')
  t.notMatch(await cluster.diagnostics(), /store-2 .*crashed/)
  t.equal(await kill('store-2'), 0)
})

t.test('a checkpoint ends a back-off too, so that the first test after it is like the others', async (t) => {
  await killUntilDelayed('scheduler', 1)
  await cluster.checkpoint()
  t.match(await cluster.diagnostics(), /scheduler running, \d+ restarts; killed/, 'the kills are still reported')
  t.equal(await kill('scheduler'), 0)
})

t.test('a reset waits for a restart that is pending, also for an actor that it does not need', async (t) => {
  await killUntilDelayed('store-3', 600)
  await cluster.reset()
  t.equal((await actorNamed('store-3')).state, 'running')
  t.strictSame(
    (await cluster.status()).problems.filter(({ message }) => /killed/.test(message)),
    [],
  )
})

t.test('diagnostics count the restarts since the reset, and actors() counts all', async (t) => {
  const { restarts } = await actorNamed('scheduler')
  await kill('scheduler')
  await cluster.reset()
  await kill('scheduler')
  await cluster.settled()
  t.match(await cluster.diagnostics(), 'scheduler running, 1 restarts; killed: killed by request')
  t.equal((await actorNamed('scheduler')).restarts, restarts + 2)
})

t.test('the restart for a deleted pod does not reach the next test', async (t) => {
  const pod = ['pod/etcd-3-node-1', { namespace: 'kube-system' }] as const
  await cluster.client.delete(...pod)
  await cluster.reset()
  const { restarts } = await actorNamed('store-3')
  // The kills of the store's replicas are delayed and then done together, so the first would come with this one.
  const other = await actorNamed('store-2')
  await cluster.client.delete('pod/etcd-2-node-1', pod[1])
  await until('store-2 is back', async () => {
    const { restarts, state } = await actorNamed('store-2')
    return restarts > other.restarts && state === 'running'
  })
  t.equal((await actorNamed('store-3')).restarts, restarts)
})
