/** Uses real kubectl to test a cluster that serves API versions that are off by default. */
import t from 'tap'
import { startCluster } from '../../support/cluster.js'
import { noKubectl, shellFor } from '../../support/kubectl.js'

t.setTimeout(280_000)

t.test('kubectl finds the versions that --runtime-config turns on, and reads their objects in v1', { skip: noKubectl() }, async (t) => {
  const cluster = await startCluster(t, {
    nodes: 1,
    replicas: 1,
    runtime: 'sim',
    kubeApiServer: { 'runtime-config': 'resource.k8s.io/v1beta1=true,resource.k8s.io/v1alpha3=true,storage.k8s.io/v1beta1=true' },
  })
  const { ok } = shellFor(cluster.kubeconfigPath)
  const versions = (await ok('api-versions')).split('\n')
  t.ok(versions.includes('resource.k8s.io/v1beta1') && versions.includes('storage.k8s.io/v1beta1'))
  t.notOk(versions.includes('networking.k8s.io/v1beta1'), 'a version that was not enabled is not served')
  t.match(await ok('get apiservice v1beta1.resource.k8s.io'), /Local +True/)
  t.match(await ok('explain resourceclaims.spec.devices.requests --api-version=resource.k8s.io/v1beta1'), /deviceClassName/)
  const claim = {
    apiVersion: 'resource.k8s.io/v1beta1',
    kind: 'ResourceClaim',
    metadata: { name: 'c' },
    spec: { devices: { requests: [{ name: 'r', deviceClassName: 'gpu' }] } },
  }
  t.equal(await ok('apply -f -', JSON.stringify(claim)), 'resourceclaim.resource.k8s.io/c created\n')
  const read = async (version: string) =>
    JSON.parse(await ok(`get resourceclaims.${version}.resource.k8s.io c -o json`)).spec.devices.requests as unknown
  t.same(await read('v1'), [{ name: 'r', exactly: { deviceClassName: 'gpu', allocationMode: 'ExactCount', count: 1 } }])
  t.same(await read('v1beta1'), [{ name: 'r', deviceClassName: 'gpu', allocationMode: 'ExactCount', count: 1 }])
  const attributes = {
    apiVersion: 'storage.k8s.io/v1beta1',
    kind: 'VolumeAttributesClass',
    metadata: { name: 'v' },
    driverName: 'd.example',
  }
  await ok('create -f -', JSON.stringify({ ...attributes, parameters: { iops: '1' } }))
  t.match(await ok('get volumeattributesclass'), /NAME +DRIVERNAME +AGE\nv +d.example/)
  const early = (kind: string, spec: object): string =>
    JSON.stringify({ apiVersion: 'resource.k8s.io/v1alpha3', kind, metadata: { name: 'r' }, spec })
  await ok('create -f -', early('DeviceTaintRule', { taint: { key: 'k', effect: 'NoExecute' } }))
  t.match(await ok('get devicetaintrules'), /NAME +KEY +VALUE +EFFECT +TIMEADDED +AGE\nr +k +NoExecute +\d+s +\d+s/)
  await ok('create -f -', early('ResourcePoolStatusRequest', { driver: 'd.example' }))
  t.match(
    await ok('get resourcepoolstatusrequests'),
    /NAME +DRIVER +TOTAL +AVAILABLE +ALLOCATED +UNAVAILABLE +ERRORS +POOLS +STATUS +COMPLETED\nr +d.example +- +- +- +- +- +0 +Pending +<none>/,
  )
})
