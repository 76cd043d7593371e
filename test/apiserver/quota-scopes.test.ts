import t from 'tap'
import { isInScopes } from '../../src/api/quota/usage.js'
import { createResourceWorld, patchHeaders } from '../support/resource-world.js'

const space = '/api/v1/namespaces/default'
const world = await createResourceWorld()
t.teardown(world.stop)
await world.ask('POST', `${space}/serviceaccounts`, { metadata: { name: 'default' } })
const pod = (name: string, spec = {}) => ({ metadata: { name }, spec: { containers: [{ name: 'c', image: 'x' }], ...spec } })
const merge = (path: string, patch: object) => world.ask('PATCH', space + path, patch, patchHeaders('merge'))

t.test('a Pod that an update moves into a scope is charged in full', async (t) => {
  const hard = { pods: '1' }
  await world.must(201, 'POST', `${space}/resourcequotas`, { metadata: { name: 'q' }, spec: { hard, scopes: ['Terminating'] } })
  await merge('/resourcequotas/q/status', { status: { hard, used: { pods: '0' } } })
  for (const name of ['a', 'b']) await world.must(201, 'POST', `${space}/pods`, pod(name))
  t.equal((await merge('/pods/a', { spec: { activeDeadlineSeconds: 9 } })).code, 200)
  t.equal((await merge('/pods/a', { spec: { activeDeadlineSeconds: 8 } })).code, 200, 'only once')
  t.match(await merge('/pods/b', { spec: { activeDeadlineSeconds: 9 } }), { code: 403, body: { message: /exceeded quota/ } })
})

t.test('a claim is in the scope of its desired and its current attributes class', async (t) => {
  const claim = { spec: { volumeAttributesClassName: 'silver' }, status: { currentVolumeAttributesClassName: 'gold' } }
  const isIn = (value: string) => {
    const matchExpressions = [{ scopeName: 'VolumeAttributesClass', operator: 'In', values: [value] }]
    return isInScopes({ spec: { scopeSelector: { matchExpressions } } }, { group: '', plural: 'persistentvolumeclaims' }, claim)
  }
  t.strictSame(['gold', 'silver', 'bronze'].map(isIn), [true, true, false])
})

t.test("a Pod's negative grace period becomes 1", async (t) => {
  const spec = { terminationGracePeriodSeconds: -1 }
  t.equal((await world.must(201, 'POST', `${space}/pods`, pod('negative', spec))).spec.terminationGracePeriodSeconds, 1)
  t.equal((await merge('/pods/negative', { spec })).body.spec.terminationGracePeriodSeconds, 1)
})
