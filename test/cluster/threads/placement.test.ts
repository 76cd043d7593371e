/** Tests the placement of actors on threads, and the spare threads that a cluster keeps. */
import { isIPv4 } from 'node:net'
import t from 'tap'
import { resolveOptions } from '../../../src/cluster/config/options.js'
import { earlySparesOf, sparesOf, withPlacement } from '../../../src/cluster/threads/topology/placement.js'
import { topology } from '../../../src/cluster/threads/topology/topology.js'
import { tree, worker } from '../../kernel/harness.js'

const actors = (...entries: string[]) => tree(entries.map((entry, i) => worker(`${entry}-${i}`, {}, { entry })))

t.test('there are two spare threads for controllers by default, or the requested number for each role', async (t) => {
  const whole = actors('apiserver', 'controller', 'controller')
  t.same(sparesOf(whole), { controller: 2 })
  t.same(sparesOf(whole, 2), { apiserver: 2, controller: 2 })
  t.same(Object.values(sparesOf(whole, 0)), [0, 0])
  t.same(sparesOf(actors('apiserver')), {})
})

t.test('spares start with the cluster only if a Deployment would use them', async (t) => {
  const options = [{}, { spares: 4 }, { spares: 1 }, { spares: 0 }, { sharedThreads: ['controller'] }, { processes: ['deployment-*'] }]
  t.same(
    options.map((one) => earlySparesOf({}, one)),
    [2, 2, 1, 0, 0, 0],
  )
  t.equal(earlySparesOf({ components: { controllersOff: ['deployment-controller'] } }, {}), 0)
})

const workers = (spec) => (spec.type === 'worker' ? [spec.start] : spec.children.flatMap(workers))

function sharing(options) {
  const settings = resolveOptions({ runtime: 'sim', ...options })
  const whole = topology(settings, { directory: '/d', pki: {}, port: 0, runtimeSocket: '' })
  return workers(withPlacement(whole, settings, options)).filter(({ placement }) => placement?.type === 'shared')
}

t.test('only more than ten simulated nodes share threads by default', async (t) => {
  t.same(sharing({ nodes: 10 }), [])
  t.same(sharing({ nodes: 11, runtime: 'process' }), [])
  t.same(sharing({ nodes: 11, sharedThreads: [] }), [])
  t.same([...new Set(sharing({ nodes: 11 }).map(({ role }) => role))], ['kubelet', 'proxy'])
  t.equal(new Set(sharing({ nodes: 1_000 }).map(({ placement }) => placement.thread)).size, 2)
})

t.test('sharedThreads takes names, and refuses actors that cannot share', async (t) => {
  t.same(
    sharing({ sharedThreads: ['*job-controller'] }).map(({ name }) => name),
    ['job-controller', 'cronjob-controller'],
  )
  for (const name of ['apiserver', 'typo', 'kubelet'])
    t.throws(() => sharing({ runtime: 'process', sharedThreads: [name] }), { code: 'InvalidOption', message: new RegExp(`"${name}"`) })
})

t.test('2,000 simulated nodes have valid, distinct addresses', async (t) => {
  const addresses = resolveOptions({ runtime: 'sim', nodes: 2_000 }).nodes.flatMap(({ ip, podCidr }) => [ip, podCidr.split('/')[0]])
  t.equal(new Set(addresses.filter(isIPv4)).size, 4_000)
  t.throws(() => resolveOptions({ runtime: 'process', nodes: 251 }), { code: 'InvalidOption' })
})
