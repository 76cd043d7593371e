/** Kinds that exist only in alpha and beta versions, with kube-apiserver 1.36's validation messages. */
import t from 'tap'
import { disabledTables } from '../../src/api/generated/disabled.js'
import { builtinRegistry } from '../../src/api/registry.js'
import { refusals } from '../support/refusals.js'
import { createResourceWorld, patchHeaders } from '../support/resource-world.js'

const createWorld = () => createResourceWorld({ registry: builtinRegistry({ apisOn: Object.keys(disabledTables) }) })
const merge = patchHeaders('merge')

t.test('LeaseCandidates are validated and served in both versions', async (t) => {
  const world = await createWorld()
  const path = '/apis/coordination.k8s.io/v1beta1/namespaces/default/leasecandidates'
  const good = {
    metadata: { name: 'one_A' },
    spec: { leaseName: 'l', binaryVersion: '1.36.0', emulationVersion: '1.35.0', strategy: 'OldestEmulationVersion' },
  }
  const fresh = await refusals('LeaseCandidate', world, ['POST', path], good)
  t.strictSame(fresh.said, fresh.expected)
  const { metadata } = await world.must(201, 'PUT', `${path}/one_A`, good)
  t.match((await world.must(200, 'GET', `${path.replace('v1beta1', 'v1alpha2')}/one_A`)).spec, good.spec)
  const changed = await refusals('LeaseCandidate, changed', world, ['PUT', `${path}/one_A`], { ...good, metadata })
  t.strictSame(changed.said, changed.expected)
  const selected = await world.ask('GET', `${path}?fieldSelector=spec.leaseName=l`)
  t.match(selected.body.message, /"spec.leaseName" is not a known field selector/)
  t.same(selected.warnings, ['coordination.k8s.io/v1beta1 LeaseCandidate is deprecated in v1.36+, unavailable in v1.39+'])
  world.stop()
})

t.test("a StorageVersion's status is validated and written only through the subresource", async (t) => {
  const world = await createWorld()
  const path = '/apis/internal.apiserver.k8s.io/v1alpha1/storageversions'
  const server = { apiServerID: 'a', encodingVersion: 'apps/v1', decodableVersions: ['apps/v1', 'v1beta1'], servedVersions: ['apps/v1'] }
  const conditions = [{ type: 'AllEncodingVersionsEqual', status: 'True', reason: 'R', message: 'm' }]
  const status = { storageVersions: [server], commonEncodingVersion: 'apps/v1', conditions }
  const good = { metadata: { name: 'apps.deployments' }, spec: {}, status }
  const fresh = await refusals('StorageVersion', world, ['POST', path], good)
  t.strictSame(fresh.said, fresh.expected)
  const made = await world.must(201, 'POST', path, good)
  t.same(made.status, {}, 'a create drops the status')
  const statusUpdate = await refusals('StorageVersion, its status', world, ['PUT', `${path}/apps.deployments/status`], { ...made, status })
  t.strictSame(statusUpdate.said, statusUpdate.expected)
  await world.must(200, 'PUT', `${path}/apps.deployments/status`, { ...made, status })
  const kept = await world.must(200, 'PATCH', `${path}/apps.deployments`, { status: null, metadata: { labels: { a: 'b' } } }, merge)
  t.match(kept, { metadata: { labels: { a: 'b' } }, status })
  world.stop()
})
