/** Faults and plans as a test uses them: counting hits, and resetting the cluster. */
import t from 'tap'
import { createCluster } from '../../src/library/index.js'

t.setTimeout(120_000)

const cluster = await createCluster({ nodes: 0, runtime: 'sim', replicas: 1, disable: ['controllers', 'dns'] })
t.teardown(() => cluster.stop())
const conflicts = (resource) => ({ type: 'api-error', code: 409, requests: { verb: 'create', resource } })
const canCreate = () =>
  cluster.client.create({ apiVersion: 'v1', kind: 'Secret', metadata: { generateName: 's' } }).then(
    () => true,
    () => false,
  )

t.test('hits are exact while a fault is active, and after it', async (t) => {
  const { id, hits } = await cluster.chaos.inject(conflicts('Secret'))
  t.equal(await hits(), 0)
  for (let i = 0; i < 3; i++) await canCreate()
  t.same([await hits(), await cluster.chaos.heal(id), await canCreate(), await hits()], [3, 3, true, 3])
  t.equal(await (await cluster.chaos.inject({ type: 'restart-storm', actors: 'scheduler', kills: 2 })).hits(), 2)
})

t.test('a misspelled resource is refused, and another that the server lacks gets a warning', async (t) => {
  const warnings = t.capture(process, 'emitWarning').args
  for (const resource of ['po,Secret', 'all', 'deploy/scale', '*.example.com', 'widgets']) await cluster.chaos.inject(conflicts(resource))
  await t.rejects(cluster.chaos.inject(conflicts('sekret')), { code: 'InvalidPlan', message: 'Did you mean "secrets"?' })
  await cluster.chaos.healAll()
  t.same(warnings(), [
    ['The api-error fault selects "widgets", but the server has no such resource type', 'TroupeWarning', 'TROUPE_UNKNOWN_RESOURCE'],
  ])
})

for (const [phase, duration] of [
  ['during', '1h'],
  ['after', '200ms'],
])
  t.test(`a reset ${phase} the faults ends the run, and does not fail it`, async (t) => {
    const probes = [
      {
        name: 'waits',
        phases: phase,
        every: '100ms',
        tolerance: phase === 'during' ? 1 : 0,
        check: { type: 'object', path: '/api/v1/namespaces/moon' },
      },
    ]
    const run = cluster.chaos.run({ name: 'p', duration, settle: '1h', steps: [{ fault: conflicts('secrets') }], probes })
    let checks = 0
    for await (const event of run) if (event.type === 'probe' && ++checks === 5) break
    await cluster.reset()
    t.ok(await canCreate(), 'its fault is healed')
    const { outcome, verdict, workload } = await run.result
    t.strictSame([outcome, verdict.outcome, verdict.reasons, workload.lost], ['inconclusive', 'aborted', ['the cluster was reset'], []])
  })
