/**
 * Chaos on real threads: API faults affect the selected clients, and a plan with many faults loses no acknowledged write. CHAOS_SECONDS
 * (default 15) sets the plan's length.
 */
import t from 'tap'
import { codeOf } from '../../src/base/errors.js'
import type { Cluster } from '../../src/library/index.js'
import { reportHtml } from '../support/chaos-reports.js'
import { type Api, apiOf, startCluster } from '../support/cluster.js'

t.setTimeout(240_000)

const seconds = Number(process.env['CHAOS_SECONDS'] ?? 15)
const configMaps = '/api/v1/namespaces/default/configmaps'
const mine = { userAgent: 'tester' }
const agent = { 'user-agent': 'tester' }

/** Runs `work` while the fault is active. */
async function under<T>(cluster: Cluster, fault: object, work: () => Promise<T>): Promise<{ outcome: T; hits: number }> {
  const { id } = await cluster.chaos.inject(fault)
  try {
    const outcome = await work()
    return { outcome, hits: await cluster.chaos.heal(id) }
  } catch (error) {
    await cluster.chaos.heal(id).catch(() => {})
    throw error
  }
}

const create = (api: Api, name: string) =>
  api.request('POST', configMaps, { metadata: { name } }, agent).then(
    ({ status, body }) => ({ status, body }),
    (error: Error) => ({ status: error.message, body: undefined }),
  )

t.test('chaos on threads', async (t) => {
  const cluster = await startCluster(t, { nodes: 1, runtime: 'sim', seed: 'chaos' })
  const api = apiOf(cluster.kubeconfig)
  t.teardown(async () => api.close())

  await t.test('API faults affect HTTPS clients', async (t) => {
    const refused = await under(cluster, { type: 'api-error', requests: { ...mine, verb: 'create' }, code: 429 }, () => create(api, 'a'))
    t.match(refused, { outcome: { status: 429, body: { reason: 'TooManyRequests' } }, hits: 1 })
    t.match(await create(api, 'a'), { status: 201 })
    const lost = await under(cluster, { type: 'api-response-lost', requests: { ...mine, verb: 'create' } }, () => create(api, 'b'))
    t.type(lost.outcome.status, 'string', `no response: ${lost.outcome.status}`)
    t.match(await create(api, 'b'), { status: 409, body: { reason: 'AlreadyExists' } }, 'the request was executed')
    const twice = await under(cluster, { type: 'api-applied-twice', requests: { ...mine, verb: 'create' } }, () => create(api, 'c'))
    t.match(twice, { outcome: { status: 409 }, hits: 1 })
    const names = async (query = '') =>
      ((await api.request('GET', `${configMaps}${query}`, undefined, agent)).body.items as { metadata: { name: string } }[]).map(
        ({ metadata }) => metadata.name,
      )
    const frozen = await under(cluster, { type: 'view-frozen', requests: mine, scope: 'all' }, async () => {
      await create(api, 'd')
      return names()
    })
    t.notOk(frozen.outcome.includes('d'), 'not seen while frozen')
    t.ok((await names()).includes('d'))
    t.match(
      await under(cluster, { type: 'api-error', requests: { actor: 'scheduler' }, code: 500 }, () => create(api, 'e')),
      { outcome: { status: 201 } },
      'a fault for another actor has no effect',
    )
  })

  await t.test('a bad fault is refused', async (t) => {
    const refused = await cluster.chaos.inject({ type: 'kill', actors: 'etcd' }).catch((error) => error)
    t.match(refused, {
      code: 'InvalidPlan',
      message: /^Invalid plan: fault.actors contains "etcd", which matches no actor; available actors: /,
    })
    t.equal(await cluster.chaos.heal('nothing').catch(codeOf), 'NoSuchFault')
    t.throws(() => cluster.chaos.run('name: x\nduration: never'), { code: 'InvalidPlan' })
  })

  await t.test('no acknowledged write is lost', async (t) => {
    const ms = seconds * 1_000
    const store = { from: 'store-replica', to: 'store-replica' }
    const writer = { userAgent: 'troupe-chaos' }
    const run = cluster.chaos.run({
      name: 'everything',
      duration: `${ms}ms`,
      settle: '90s',
      steps: [
        { name: 'leader', at: `${ms * 0.1}ms`, fault: { type: 'kill', actors: 'store-*', pick: 'leader' } },
        { name: 'api', at: `${ms * 0.55}ms`, fault: { type: 'kill', actors: 'apiserver' } },
        { name: 'controller', when: { actors: 'apiserver', event: 'ended' }, fault: { type: 'kill', actors: 'deployment-controller' } },
        { name: 'split', at: `${ms * 0.3}ms`, for: `${ms * 0.2}ms`, fault: { type: 'partition', a: 'store-1', b: ['store-2', 'store-3'] } },
        { name: 'storm', at: `${ms * 0.3}ms`, fault: { type: 'restart-storm', actors: 'scheduler', kills: 2 } },
        { name: 'loss', for: `${ms * 0.3}ms`, fault: { type: 'drop', ...store, probability: 0.1 } },
        { name: 'busy', at: '100ms', for: `${ms * 0.3}ms`, fault: { type: 'api-error', requests: writer, code: 429, times: 3 } },
        { name: 'broken', at: '100ms', for: `${ms * 0.8}ms`, fault: { type: 'api-error', requests: writer, code: 500, skip: 5, times: 3 } },
        {
          name: 'lost',
          at: '100ms',
          for: `${ms * 0.8}ms`,
          fault: { type: 'api-response-lost', requests: { ...writer, verb: 'write' }, skip: 3, times: 3 },
        },
        { name: 'late', at: '100ms', for: `${ms * 0.5}ms`, fault: { type: 'api-latency', requests: writer, delayMs: 5, jitterMs: 30 } },
        {
          name: 'cut',
          at: `${ms * 0.2}ms`,
          every: `${ms * 0.2}ms`,
          for: '50ms',
          fault: { type: 'api-watch-cut', requests: { verb: 'watch' } },
        },
      ],
      probes: [
        { name: 'ready', check: { type: 'object', path: '/readyz' }, timeout: '30s' },
        { name: 'healthz', phases: ['during'], every: '500ms', tolerance: 1, check: { type: 'http', url: `${cluster.server}/healthz` } },
        { name: 'program', phases: ['after'], check: { type: 'command', command: ['true'] } },
      ],
    })
    const types = new Set<string>()
    for await (const event of run) types.add(event.type)
    t.ok(types.has('injected') && types.has('healed') && types.has('ended'), 'the run emits its events')
    const result = await run.result
    const { workload } = result
    t.comment(`${workload?.acknowledged} acknowledged, ${workload?.refused} refused, ${workload?.unknown} unknown`)
    t.same(workload?.lost, [])
    t.ok(
      workload && workload.acknowledged > 10 && workload.refused > 0 && workload.unknown > 0,
      'the workload had acknowledged, refused and unknown writes',
    )
    t.same(result.verdict, { outcome: 'passed', within: 'safe', reasons: [] })
    t.ok(result.recoveries.length >= 5 && result.recoveries.every(({ ms }) => ms !== undefined), 'every actor recovered')
    t.match(reportHtml(result), /everything.*passed/s)
    t.equal(cluster.state, 'running')
  })
})
