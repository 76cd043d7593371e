/**
 * A finding lists the chain of writes that caused a difference. Hunt itself writes directly to the store, for a fault or a reset, and the
 * chain must go on past those writes.
 */
import t from 'tap'
import { causeLines } from '../../../src/faults/causes.js'
import { explainRun } from '../../../src/finders/hunt/causes.js'
import { openScripted } from './testbed-fixture.js'

t.setTimeout(300_000)
const testbed = await openScripted(t, {})
const { cluster, observer } = testbed
const key = (name: string) => `/registry/configmaps/default/${name}`
const create = (name: string) => cluster.client.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { a: '1' } })
const patch = (name: string, data: object) => cluster.client.patch(`configmap/${name}`, { data })

/** Returns the causes that hunt prints for a difference of this type in the named ConfigMap. */
async function why(name: string, type: string, path?: string): Promise<string> {
  await observer.catchUp()
  const differences = [{ object: `ConfigMap default/${name}`, type, fields: path ? [{ path }] : [] }]
  const causes = await explainRun(testbed, observer.events, { differences, violations: [] })
  return causeLines([...causes.values()])
    .slice(1)
    .join('\n')
    .split(/\n *\n/)[0]
    .replace(/ +/g, ' ')
}

t.test('a chain of causes skips the write that a fault made', async (t) => {
  await create('touched')
  await patch('touched', { a: '2' })
  await observer.touchKey(key('touched'))
  await observer.touchKey(key('touched'))
  t.match(
    await cluster.why('configmap/touched', { field: 'data.a' }),
    { cut: { reason: 'unrecorded' } },
    'cluster.why() stops at that write',
  )
  const patched = ' troupe (system:admin) patched ConfigMap touched: data.a'
  t.equal(await why('touched', 'changed', 'data.a'), patched)
  t.equal(await why('touched', 'changed', 'data.absent'), patched, 'the fault does not count as the latest write')
})

t.test('a chain of causes goes past a reset, and leaves out what the reset undid', async (t) => {
  await create('installed')
  await observer.catchUp()
  observer.clear()
  await create('saved')
  await patch('saved', { a: '2' })
  const checkpoint = await cluster.checkpoint()
  await observer.catchUp()
  const earlier = [...observer.events]
  for (const name of ['installed', 'saved']) await cluster.client.delete(await patch(name, { a: '3', undone: '1' }))
  await cluster.reset(checkpoint)
  await observer.catchUp()
  observer.clear(earlier)
  for (const name of ['installed', 'saved']) await patch(name, { b: '1' })
  t.equal(await why('saved', 'changed', 'data.a'), ' troupe (system:admin) patched ConfigMap saved: data.a')
  t.equal(
    await why('installed', 'changed', 'data.a'),
    ' troupe-hunt created ConfigMap installed: restored from a checkpoint before this run',
  )
  t.equal(await why('saved', 'extra'), ' troupe (system:admin) created ConfigMap saved')
})
