/** What the API of an older release lacks, adds and words differently. test/oracle/ compares 1.34 with a real server. */
import t from 'tap'
import { kubernetesVersions } from '../../../src/base/kubernetes-version.js'
import { requestedVersion } from '../../../src/cluster/config/kubernetes-version.js'
import { servedApis } from '../../../src/cluster/config/runtime-config.js'
import { chooseVersion, storedVersion } from '../../../src/cluster/threads/store/stored-version.js'
import { disabledTables } from '../../../src/kubernetes/api/generated/disabled.js'
import { builtinRegistry } from '../../../src/kubernetes/api/registry.js'
import { bootstrapPolicy } from '../../../src/kubernetes/apiserver/authz/bootstrap-policy.js'
import { releaseRequests } from '../../oracle/release-requests.js'
import { createServerHarness } from '../../support/server-harness.js'

/** The results for 1.34, 1.35 and 1.36. newer-release.test.ts covers 1.37. */
const byRelease = (read) => kubernetesVersions.slice(0, 3).map(read)
const registries = byRelease((kubernetesVersion) =>
  builtinRegistry({ kubernetesVersion, ...servedApis({ 'api/all': 'true' }, kubernetesVersion) }),
)
const fieldIn = (type, name) => registries.map(({ schemas }) => schemas.object(`io.k8s.api.core.v1.${type}`).fields.has(name))
const kindIn = (group, version, kind) => registries.map((registry) => registry.findKind({ group, version, kind }))

t.test('the version is requested by the option or by --emulated-version', async (t) => {
  t.equal(requestedVersion({}), undefined)
  t.equal(requestedVersion({ kubernetesVersion: 1.35 }), '1.35', 'as YAML reads it')
  t.equal(requestedVersion({ kubernetesVersion: 'v1.34', kubeApiServer: { 'emulated-version': 'kube=1.34' } }), '1.34')
  const refused = (options, message) => t.throws(() => requestedVersion(options), { code: 'InvalidOption', message })
  for (const kubernetesVersion of ['1.33', '1.38', '', 'latest']) refused({ kubernetesVersion }, /must be one of 1.34, 1.35, 1.36, 1.37$/)
  refused({ kubernetesVersion: '1.34.3' }, /without a patch number/)
  refused(
    { kubernetesVersion: '1.34', kubeScheduler: { 'emulated-version': '1.35' } },
    /1.34, but kube-scheduler's --emulated-version is 1.35/,
  )
})

t.test('data keeps its version, moves up and never down', async (t) => {
  t.equal(storedVersion({}, false), undefined)
  t.equal(storedVersion({ runtime: 'sim' }, true), '1.36', 'a directory of an earlier Troupe')
  t.same(
    [chooseVersion(undefined, undefined, 'd'), chooseVersion(undefined, '1.34', 'd'), chooseVersion('1.36', '1.34', 'd')],
    ['1.36', '1.34', '1.36'],
  )
  t.throws(() => chooseVersion('1.35', '1.36', 'd'), {
    code: 'DataDirUnusable',
    message: /holds Kubernetes 1.36 and cannot move down to 1.35/,
  })
  t.throws(() => chooseVersion(undefined, '1.38', 'd'), { code: 'DataDirUnusable', message: /Use a newer Troupe/ })
})

t.test('kinds and fields exist from the release that added them', async (t) => {
  t.same(fieldIn('NodeStatus', 'declaredFeatures'), [false, true, true])
  t.same(fieldIn('PodSpec', 'schedulingGroup'), [false, false, true])
  t.same(kindIn('admissionregistration.k8s.io', 'v1', 'MutatingAdmissionPolicy').map(Boolean), [false, false, true])
  t.same(kindIn('certificates.k8s.io', 'v1beta1', 'PodCertificateRequest').map(Boolean), [false, true, true])
  t.same(
    kindIn('resource.k8s.io', 'v1beta1', 'DeviceClass').map(({ deprecation }) => Boolean(deprecation)),
    [false, true, true],
  )
  t.throws(() => servedApis({ 'scheduling.k8s.io/v1alpha2': 'true' }, '1.35'), /which Kubernetes 1.35 does not have/)
  t.throws(() => servedApis({ 'scheduling.k8s.io/v1alpha1': 'true' }, '1.35'), /which Troupe does not implement/)
})

t.test('every release stores a kind in the same version, and defines every type that it refers to', async (t) => {
  const newest = builtinRegistry({ apisOn: Object.keys(disabledTables) })
  for (const registry of registries) {
    const kinds = [...registry.kinds()]
    t.same(
      kinds.map(({ storedAs }) => storedAs),
      kinds.map((kind) => newest.findKind(kind).storedAs),
    )
    t.doesNotThrow(() => [...registry.schemas.names()].map((name) => registry.schemas.object(name).fields))
  }
})

t.test('Tables and default roles follow the release', async (t) => {
  const account = { metadata: { name: 'a' }, secrets: [{ name: 's' }] }
  const tables = kindIn('', 'v1', 'ServiceAccount').map(({ strategy }) => [strategy.columns[1].name, strategy.row(account, 0)[1]])
  t.same(tables, [
    ['Secrets', 1],
    ['Age', '<unknown>'],
    ['Age', '<unknown>'],
  ])
  const node = { metadata: { name: 'n' }, status: { nodeInfo: { kernelVersion: '6', architecture: 'arm64' } } }
  t.same(
    kindIn('', 'v1', 'Node').map(({ strategy }) => strategy.row(node, 0).at(-2)),
    ['6', '6', '6 (arm64)'],
  )
  const named = (kubernetesVersion, name) => bootstrapPolicy([], [], { kubernetesVersion }).filter(({ metadata }) => metadata.name === name)
  t.same(
    byRelease((version) => named(version, 'system:controller:device-taint-eviction-controller').length),
    [0, 0, 2],
  )
  t.same(
    byRelease((version) => JSON.stringify(named(version, 'system:aggregate-to-view')).includes('events.k8s.io')),
    [false, true, true],
  )
})

t.test('validation follows the release, in servers that share a thread', async (t) => {
  const harnesses = await Promise.all(byRelease((kubernetesVersion) => createServerHarness({ api: { kubernetesVersion } })))
  t.teardown(() => Promise.all(harnesses.map((harness) => harness.close())))
  const post = (path, body) =>
    Promise.all(
      harnesses.map((harness) =>
        harness.request('POST', path, { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }),
      ),
    )
  const sorts = releaseRequests.filter(({ id }) => id.includes('.sortBy('))
  t.equal(sorts.length, 4)
  for (const { id, path, body } of sorts) {
    const answers = await post(path, body)
    t.same(
      answers.map(({ status }) => status),
      [422, 201, 201],
      id,
    )
    t.match(answers[0].json.message, "undeclared reference to 'sortBy'")
  }
  const endings = async (path, body, pattern) => (await post(path, body)).map((answer) => pattern.exec(answer.json.message)?.[0])
  const labelled = { metadata: { name: 'a', labels: { a: 'x'.repeat(64) } } }
  t.same(await endings('/api/v1/namespaces', labelled, /\w+$/), ['characters', 'bytes', 'bytes'])
  const noHandler = await endings('/apis/node.k8s.io/v1/runtimeclasses', { metadata: { name: 'a' } }, /handler: \w+/)
  t.same(noHandler, ['handler: Invalid', 'handler: Invalid', 'handler: Required'])
  const restricted = { metadata: { name: 'restricted', labels: { 'pod-security.kubernetes.io/warn': 'restricted' } } }
  await post('/api/v1/namespaces', restricted)
  const spec = { hostUsers: false, securityContext: { runAsUser: 0 }, containers: [{ name: 'c', image: 'i' }] }
  const warned = await post('/api/v1/namespaces/restricted/podtemplates', { metadata: { name: 'a' }, template: { spec } })
  t.same(
    warned.map(({ headers }) => String(headers.warning).includes('runAsUser=0')),
    [true, false, false],
  )
  const paths = await endings('/api/v1/namespaces/default/pods', { spec: { volumes: [{ emptyDir: 1 }] } }, /volumes\.\w+/)
  t.same(paths, ['volumes.emptyDir', 'volumes.VolumeSource', 'volumes.VolumeSource'])
})
