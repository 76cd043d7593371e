/** The remembered options and the client histories of commit 0bc0581a keep their meaning. */
import { join } from 'node:path'
import t from 'tap'
import { apiOf } from '../support/cluster.js'
import { troupe } from '../support/troupe.js'
import { unpack } from './unpack.js'

t.setTimeout(290_000)

t.test('a plain `up` applies the remembered options', { timeout: 280_000 }, async (t) => {
  const { dir, read, json } = unpack('0bc0581a-options')
  const before = json('data/options.json')
  const env = { TROUPE_STATE_DIR: join(dir, 'state'), XDG_DATA_HOME: dir }
  const { code, stdout, stderr } = await troupe(['up', '-d', '--data-dir', join(dir, 'data')], env)
  t.teardown(() => troupe(['down'], env))
  t.equal(code, 0, stderr)
  t.match(stdout + stderr, read('remembered.txt'))
  t.has(json('data/options.json'), before, 'they are remembered again')

  const api = apiOf(read('data/kubeconfig'))
  t.teardown(api.close)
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

t.test('each history gets the result that it got then', { timeout: 280_000 }, async (t) => {
  const { dir, json } = unpack('0bc0581a-histories')
  const verdictOf = ({ outcome, operations, anomaly }) => [outcome, operations, anomaly?.operations.map(({ line }) => line)]
  t.plan(8)
  for (const { file, model, ...old } of json('checks.json')) {
    const { code, stdout } = await troupe(['chaos', 'check', join(dir, file), '--model', model, '--json'], {})
    t.strictSame([code, verdictOf(JSON.parse(stdout))], [old.code, verdictOf(old.result)], file)
  }
})
