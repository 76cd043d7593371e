/** The remembered options, client histories and traces of the commits 0bc0581a and 86567b78 keep their meaning. */
import { join } from 'node:path'
import t from 'tap'
import { isRestricted } from '../../src/faults/resources/experiment.js'
import { apiOf } from '../support/cluster.js'
import { troupe } from '../support/troupe.js'
import { linesOf, unpack } from './unpack.js'

t.setTimeout(290_000)

/** Runs a plain `up` on the archive's data directory. */
async function upAgain(t, archive: string) {
  const { dir, read, json } = unpack(archive)
  const before = json('data/options.json')
  const env = { TROUPE_STATE_DIR: join(dir, 'state'), XDG_DATA_HOME: dir }
  const { code, stdout, stderr } = await troupe(['up', '-d', '--data-dir', join(dir, 'data')], env)
  t.teardown(() => troupe(['down'], env))
  t.equal(code, 0, stderr)
  t.match(stdout + stderr, read('remembered.txt'))
  t.has(json('data/options.json'), before, 'they are remembered again')

  const api = apiOf(read('data/kubeconfig'))
  t.teardown(api.close)
  return { api, env }
}

t.test('a plain `up` applies the remembered options', { timeout: 280_000 }, async (t) => {
  const { api, env } = await upAgain(t, '0bc0581a-options')
  t.equal((await api.request('GET', '/version')).body.minor, '35')
  const { items } = (await api.request('GET', '/api/v1/nodes')).body
  t.same(
    items.map(({ status }) => status.capacity.pods),
    ['17', '17'],
  )
  const service = { metadata: { name: 'web' }, spec: { type: 'NodePort', ports: [{ port: 80 }] } }
  t.equal((await api.request('POST', '/api/v1/namespaces/default/services', service)).body.spec.ports[0].nodePort, 31_000)
  t.equal((await troupe(['search', '--json'], env)).code, 0, 'the logs add-on runs')
})

t.test('nodes keep their labels and taints, and chaos objects the rights of their writers', { timeout: 280_000 }, async (t) => {
  const { api } = await upAgain(t, '86567b78-options')
  const list = async (path: string) => (await api.request('GET', path)).body.items
  const dedicated = ({ spec }) => spec.taints?.find(({ key }) => key === 'dedicated')
  t.strictSame(
    (await list('/api/v1/nodes')).map((node) => [node.metadata.labels.tier, dedicated(node)]),
    [
      ['db', { key: 'dedicated', value: 'db', effect: 'NoSchedule' }],
      [undefined, undefined],
    ],
  )
  const experiments = await list('/apis/chaos-mesh.org/v1alpha1/podchaos')
  t.strictSame(Object.fromEntries(experiments.map((one) => [one.metadata.name, isRestricted(one)])), { administrator: false, tenant: true })
})

for (const [release, count] of Object.entries({ '0bc0581a': 8, '86567b78': 4 }))
  t.test(`each history of ${release} gets the result that it got then`, { timeout: 280_000 }, async (t) => {
    const { dir, json } = unpack(`${release}-histories`)
    const verdictOf = ({ outcome, operations, anomaly }) => [outcome, operations, anomaly?.operations.map(({ line }) => line)]
    t.plan(count)
    for (const { file, model, ...old } of json('checks.json')) {
      const { code, stdout } = await troupe(['chaos', 'check', join(dir, file), '--model', model, '--json'], {})
      t.strictSame([code, verdictOf(JSON.parse(stdout))], [old.code, verdictOf(old.result)], file)
    }
  })

t.test('a trace keeps its records and the version that wrote it', { timeout: 280_000 }, async (t) => {
  const { dir, read } = unpack('86567b78-trace')
  const { stdout } = await troupe(['trace', 'export', '--input', join(dir, 'trace.ndjson'), '--format', 'ndjson'], {})
  t.strictSame(linesOf(stdout), linesOf(read('trace.ndjson')))
})
