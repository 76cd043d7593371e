/** Kinds that exist only in alpha and beta versions, with kube-apiserver 1.36's validation messages. */
import t from 'tap'
import { disabledTables } from '../../../src/kubernetes/api/generated/disabled.js'
import { builtinRegistry } from '../../../src/kubernetes/api/registry.js'
import { refusals } from '../../support/refusals.js'
import { createResourceHarness, patchHeaders } from '../../support/resource-harness.js'

const createHarness = () => createResourceHarness({ registry: builtinRegistry({ apisOn: Object.keys(disabledTables) }) })
const merge = patchHeaders('merge')

t.test('LeaseCandidates are validated and served in both versions', async (t) => {
  const harness = await createHarness()
  const path = '/apis/coordination.k8s.io/v1beta1/namespaces/default/leasecandidates'
  const good = {
    metadata: { name: 'one_A' },
    spec: { leaseName: 'l', binaryVersion: '1.36.0', emulationVersion: '1.35.0', strategy: 'OldestEmulationVersion' },
  }
  const fresh = await refusals('LeaseCandidate', harness, ['POST', path], good)
  t.strictSame(fresh.said, fresh.expected)
  const { metadata } = await harness.must(201, 'PUT', `${path}/one_A`, good)
  t.match((await harness.must(200, 'GET', `${path.replace('v1beta1', 'v1alpha2')}/one_A`)).spec, good.spec)
  const changed = await refusals('LeaseCandidate, changed', harness, ['PUT', `${path}/one_A`], { ...good, metadata })
  t.strictSame(changed.said, changed.expected)
  const selected = await harness.ask('GET', `${path}?fieldSelector=spec.leaseName=l`)
  t.match(selected.body.message, /"spec.leaseName" is not a known field selector/)
  t.same(selected.warnings, ['coordination.k8s.io/v1beta1 LeaseCandidate is deprecated in v1.36+, unavailable in v1.39+'])
  harness.stop()
})

t.test("a StorageVersion's status is validated and written only through the subresource", async (t) => {
  const harness = await createHarness()
  const path = '/apis/internal.apiserver.k8s.io/v1alpha1/storageversions'
  const server = { apiServerID: 'a', encodingVersion: 'apps/v1', decodableVersions: ['apps/v1', 'v1beta1'], servedVersions: ['apps/v1'] }
  const conditions = [{ type: 'AllEncodingVersionsEqual', status: 'True', reason: 'R', message: 'm' }]
  const status = { storageVersions: [server], commonEncodingVersion: 'apps/v1', conditions }
  const good = { metadata: { name: 'apps.deployments' }, spec: {}, status }
  const fresh = await refusals('StorageVersion', harness, ['POST', path], good)
  t.strictSame(fresh.said, fresh.expected)
  const made = await harness.must(201, 'POST', path, good)
  t.same(made.status, {}, 'a create drops the status')
  const statusUpdate = await refusals('StorageVersion, its status', harness, ['PUT', `${path}/apps.deployments/status`], {
    ...made,
    status,
  })
  t.strictSame(statusUpdate.said, statusUpdate.expected)
  await harness.must(200, 'PUT', `${path}/apps.deployments/status`, { ...made, status })
  const kept = await harness.must(200, 'PATCH', `${path}/apps.deployments`, { status: null, metadata: { labels: { a: 'b' } } }, merge)
  t.match(kept, { metadata: { labels: { a: 'b' } }, status })
  harness.stop()
})
