/** Tests webhooks and policies that the API server loads from directories. */
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { createCluster } from '../../../src/library/index.js'
import { apiOf, startCluster, until } from '../../support/cluster.js'
import { expectCrash } from '../../support/crashes.js'
import { createResourceHarness } from '../../support/resource-harness.js'
import { createWebhookServer } from '../../support/webhook-server.js'

const root = mkdtempSync(join(tmpdir(), 'troupe-manifests-'))
process.on('exit', () => rmSync(root, { recursive: true, force: true }))
const apiVersion = 'admissionregistration.k8s.io/v1'
const [validating, mutating] = ['ValidatingAdmissionPolicy', 'MutatingAdmissionPolicy']
const plugins = [validating, mutating, 'ValidatingAdmissionWebhook', 'MutatingAdmissionWebhook']
for (const plugin of plugins) mkdirSync(join(root, plugin))

function write(plugin, ...documents) {
  writeFileSync(join(root, 'next'), documents.map((one) => `---\n${typeof one === 'string' ? one : JSON.stringify(one)}\n`).join(''))
  renameSync(join(root, 'next'), join(root, plugin, 'a.yaml'))
}

function options(more = {}) {
  const header = (kind) => ({ apiVersion: 'apiserver.config.k8s.io/v1', kind: `${kind}Configuration` })
  const entry = (name) => ({
    name,
    configuration: { ...header(name.endsWith('Policy') ? name : 'WebhookAdmission'), staticManifestsDir: join(root, name), ...more },
  })
  const file = join(root, 'config.json')
  writeFileSync(file, JSON.stringify({ ...header('Admission'), plugins: plugins.map(entry) }))
  const kubeApiServer = { 'admission-control-config-file': file }
  return { runtime: 'sim', nodes: 0, replicas: 1, disable: ['controllers', 'scheduler'], kubernetesVersion: '1.37', kubeApiServer }
}

const metadata = { name: 'a.static.k8s.io' }
const labels = { checked: 'yes' }
const objectSelector = { matchLabels: labels }
const rules = [{ apiGroups: ['*'], apiVersions: ['*'], resources: ['*'], operations: ['CREATE'] }]
const policy = (kind, spec) => ({
  apiVersion,
  kind,
  metadata,
  spec: { matchConstraints: { resourceRules: rules, objectSelector }, ...spec },
})
const binding = (kind, spec) => ({ apiVersion, kind: `${kind}Binding`, metadata, spec: { policyName: metadata.name, ...spec } })
const denying = (name, more) => policy(validating, { validations: [{ expression: `object.metadata.name != '${name}'` }], ...more })
const deny = binding(validating, { validationActions: ['Deny'] })
const hooks = (type, clientConfig) => ({
  apiVersion,
  kind: `${type}WebhookConfiguration`,
  metadata,
  webhooks: [{ name: 'a.example.com', clientConfig, rules, objectSelector, sideEffects: 'None', admissionReviewVersions: ['v1'] }],
})
const bindings = `/apis/${apiVersion}/validatingadmissionpolicybindings`

await t.test('a cluster with manifests for all four plugins', async (t) => {
  const server = await createWebhookServer({})
  t.teardown(() => server.close())
  const expression = "Object{metadata: Object.metadata{labels: {'mutated': 'yes'}}}"
  const mutations = [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }]
  write(validating, denying('bad'), deny)
  write(mutating, {
    apiVersion: 'v1',
    kind: 'List',
    items: [policy(mutating, { mutations, reinvocationPolicy: 'Never' }), binding(mutating)],
  })
  write(plugins[2], hooks('Validating', server.at('/validate')))
  const { webhooks } = hooks('Mutating', server.at('/mutate'))
  write(plugins[3], { apiVersion, kind: 'MutatingWebhookConfigurationList', items: [{ metadata, webhooks }] })
  writeFileSync(join(root, validating, 'README.md'), 'Not a manifest')
  const errors = []
  const cluster = await startCluster(t, { ...options(), onLog: ({ fields }) => errors.push(fields?.error) })
  const api = apiOf(cluster.kubeconfig)
  const create = (name) => api.request('POST', '/api/v1/namespaces/default/configmaps?dryRun=All', { metadata: { name, labels } })
  const called = () => server.asked.splice(0).map(({ path }) => path)

  await t.test('they apply before stored ones, and to admission configuration', async (t) => {
    await cluster.client.create({ ...hooks('Mutating', server.at('/stored')), metadata: { name: '0' } })
    t.match((await api.request('GET', bindings)).text, '"items":[]')
    t.match(await create('good'), { status: 201, text: '"mutated":"yes"' })
    t.same(called(), ['/mutate', '/stored', '/validate'])
    t.match(await api.request('POST', bindings, { ...deny, metadata: { name: 'stored', labels } }), { status: 201, text: '"mutated"' })
    t.same(called(), ['/mutate', '/validate'])
    t.match(await create('bad'), { status: 422, text: metadata.name })
    t.match(await api.request('POST', bindings, { ...deny, metadata: { name: 'bad', labels } }), { status: 422, text: 'denied request' })
  })

  await t.test('an invalid change is reported, and the previous manifests stay', async (t) => {
    const paramRef = { name: 'a', parameterNotFoundAction: 'Deny' }
    for (const [pattern, plugin, ...documents] of [
      [/a\.yaml": yaml: /, validating, 'a: ['],
      [/already set/, validating, 'a: 1\na: 2'],
      [/must be an object/, validating, '3'],
      [/unknown field "spec.typo"/, validating, denying('x', { typo: 1 })],
      [/unknown field "item"/, validating, { apiVersion: 'v1', kind: 'List', item: [] }],
      [/compilation failed/, validating, denying("'")],
      [/metadata.name: Required/, validating, { ...denying('x'), metadata: undefined }],
      [/must end with/, validating, { ...denying('x'), metadata: { name: 'plain' } }],
      [/already defined/, validating, denying('x'), denying('y')],
      [/not in this directory/, validating, deny],
      [/cannot use spec.paramKind/, validating, denying('x', { paramKind: { apiVersion: 'v1', kind: 'ConfigMap' } })],
      [/cannot use spec.paramRef/, validating, denying('x'), binding(validating, { ...deny.spec, paramRef })],
      [/found .* MutatingAdmissionPolicyBinding, expected/, validating, binding(mutating)],
      [/larger than 8 MiB/, validating, '#'.repeat(8 * 2 ** 20)],
      [/cannot use clientConfig.service/, plugins[2], hooks('Validating', { service: { namespace: 'a', name: 'b' } })],
    ]) {
      write(plugin, ...documents)
      await until(`${pattern} is logged`, () => errors.some((text) => pattern.test(text)), 30_000)
      t.equal((await create('bad')).status, 422, pattern.source)
    }
    const { text } = await api.request('GET', '/metrics')
    t.match(text, /automatic_reloads_total{.*plugin="ValidatingAdmissionPolicy",status="success"} 1\n/)
    t.match(text, /automatic_reloads_total{.*plugin="ValidatingAdmissionPolicy",status="failure"}/)
  })

  await t.test('a valid change replaces them', async (t) => {
    write(validating, denying('worse'), deny)
    await until('the new policy applies', async () => (await create('worse')).status === 422, 30_000)
    t.equal((await create('bad')).status, 201)
    write(validating, denying('worse'))
    await until('the stored binding does not bind it', async () => (await create('worse')).status === 201, 30_000)
  })
})

await t.test('a wrong configuration or manifest fails the start', async (t) => {
  await t.rejects(createCluster({ ...options(), kubernetesVersion: '1.36' }), /requires the feature gate ManifestBased/)
  await t.rejects(createCluster(options({ staticManifestsDir: 'here' })), /staticManifestsDir: it must be an absolute path/)
  await t.rejects(createCluster(options({ kind: 'Other' })), /must be a ValidatingAdmissionPolicyConfiguration/)
  await t.rejects(createCluster(options({ kubeConfigFile: '/a' })), /kubeConfigFile: Troupe does not/)
  expectCrash(/^apiserver crashed: .*Cannot use/)
  await t.rejects(createCluster(options({ staticManifestsDir: join(root, 'absent') })), /absent": ENOENT/)
  write(validating, deny)
  await t.rejects(createCluster(options()), { code: 'StartFailed', message: /a\.yaml": .* is not in this directory/ })
})

await t.test('a reserved name cannot be created with the gate, but an existing object can be updated and deleted', async (t) => {
  const older = await createResourceHarness()
  const stored = await older.must(201, 'POST', bindings, deny)
  older.stop()
  const newer = await createResourceHarness({ memory: older.store, timeline: older.timeline, gates: { kubernetesVersion: '1.37' } })
  t.teardown(() => newer.stop())
  t.match(await newer.ask('PUT', `${bindings}/${metadata.name}`, stored), { code: 200, warnings: [/are reserved/] })
  await newer.must(200, 'DELETE', `${bindings}/${metadata.name}`)
  t.match(await newer.ask('POST', bindings, deny), { code: 422, body: { message: /metadata.name: Invalid value: .* are reserved/ } })
})
