/** The outcome of pull requests in a Flux repository. test/oracle/gitops/ compares the same behaviour with the real controllers. */
import { delimiter } from 'node:path'
import t from 'tap'
import { checkManifests } from '../../../src/library/sim.js'
import { changeSelector, deployment } from '../../oracle/gitops/flux/draft.js'
import { configMap, git, helmRelease, kustomization, object, repository, repoURL, write } from './gitops-samples.js'

t.setTimeout(900_000)

const apps = (spec = {}) => ({ 'cluster/apps.yaml': kustomization('apps', './apps', spec) })
const base = {
  ...apps(),
  'apps/namespace.yaml': object('v1', 'Namespace', 'shop', undefined),
  'apps/settings.yaml': configMap('settings', {}),
}

/** Checks a change to `base`. A file of `change` that is null is removed. */
async function check(t, before, change) {
  const root = repository(t, { ...base, ...before })
  const removed = Object.keys(change).filter((path) => change[path] === null)
  write(root, Object.fromEntries(Object.entries(change).filter(([path]) => !removed.includes(path))))
  for (const path of removed) git(root, 'rm', '-q', path)
  const result = await checkManifests(root, { base: 'HEAD', steps: ['install'], seeds: 1 })
  const objects = result.applications.flatMap((one) => one.objects ?? [])
  return { ...result, objects, message: result.findings[0]?.message, location: result.findings[0]?.location }
}

const failure = (message) => ({ outcome: 'failed', message })
const passed = { outcome: 'passed' }

function marked(one, key, value) {
  return { ...one, metadata: { ...one.metadata, labels: { [`kustomize.toolkit.fluxcd.io/${key}`]: value } } }
}

t.test('a build that Flux refuses is a finding', async (t) => {
  const withVariable = apps({ postBuild: { substitute: { COLOR: 'blue' } } })
  const undefinedVariable = await check(t, withVariable, { 'apps/settings.yaml': configMap('settings', { color: '$'.concat('{COLOUR}') }) })
  t.match(undefinedVariable, { ...failure(/COLOUR is not defined/), location: { file: /settings\.yaml$/ } })
  t.match(await check(t, {}, apps({ postBuild: { substitute: { 'cluster-name': 'a' } } })), failure(/variable "cluster-name"/))
  t.match(await check(t, {}, { 'apps/kustomization.yaml': { helmCharts: [{ name: 'a' }] } }), failure(/helmCharts, which Flux does not/))
  const secret = object('v1', 'Secret', 'token', 'shop', { data: { a: 'ENC[AES256_GCM,data:AAAA]' }, sops: { version: '3.9.0' } })
  t.match(await check(t, {}, { 'apps/secret.yaml': secret }), failure(/no spec.decryption/))
  t.match(await check(t, apps({ decryption: { provider: 'sops' } }), { 'apps/secret.yaml': secret }), passed)
})

t.test('an invalid Flux object is a finding, and an unsupported one is inconclusive', async (t) => {
  t.match(await check(t, {}, apps({ interval: '1d' })), failure(/spec.interval must be a duration/))
  t.match(await check(t, {}, apps({ prune: undefined })), failure(/spec.prune is required/))
  const source = (url) => ({
    'cluster/source.yaml': object('source.toolkit.fluxcd.io/v1', 'GitRepository', 'fleet', 'flux-system', {
      spec: { interval: '1m', url },
    }),
  })
  const own = { ...source(repoURL), ...apps({ sourceRef: { kind: 'GitRepository', name: 'fleet' } }) }
  t.match(await check(t, own, source('127.0.0.1/fork/fleet.git')), failure(/spec.url must be/))
  const reasonOf = async (change) => (await check(t, {}, change)).applications.find(({ status }) => status === 'inconclusive')?.reason
  t.match(await reasonOf(apps({ suspend: true })), 'spec.suspend')
  t.match(await reasonOf(apps({ targetNamespce: 'shop' })), 'spec.targetNamespce (unknown)')
  t.match(await reasonOf({ 'apps/settings.yaml': marked(configMap('settings', {}), 'prun', 'disabled') }), 'prun=disabled (unknown)')
  const old = { ...kustomization('apps', './apps'), apiVersion: 'kustomize.toolkit.fluxcd.io/v1beta2' }
  t.match(await reasonOf({ 'cluster/apps.yaml': old }), 'the older API')
})

t.test('a reference that Flux waits for in vain is a finding', async (t) => {
  const infra = (spec = {}) => ({ 'cluster/infra.yaml': kustomization('infra', './infra', spec), 'infra/a.yaml': configMap('a', {}) })
  const dependent = apps({ dependsOn: [{ name: 'infra' }] })
  t.match(await check(t, infra(), dependent), passed)
  t.match(await check(t, infra(), apps({ dependsOn: [{ name: 'infar' }] })), failure(/Did you mean flux-system\/infra/))
  t.match(await check(t, {}, dependent), failure(/which nothing in the repository creates/))
  t.match(await check(t, { ...infra(), ...dependent }, { 'cluster/infra.yaml': null }), failure(/which the change removes/))
  t.match(await check(t, infra({ dependsOn: [{ name: 'apps' }] }), dependent), failure(/which in turn waits for it/))
  const checking = apps({ healthChecks: [{ kind: 'ConfigMap', name: 'settings', namespace: 'shop' }] })
  t.match(await check(t, checking, { 'apps/settings.yaml': null }), failure(/healthChecks\[0] needs ConfigMap shop\/settings/))
  t.match(await check(t, dependent, { 'apps/more.yaml': configMap('more', {}) }), passed, 'an old dependency may be made elsewhere')
})

t.test('labels keep an object from changes and from pruning', async (t) => {
  const web = marked(deployment('web', 'shop'), 'ssa', 'IfNotPresent')
  const changed = structuredClone(web)
  changeSelector(changed)
  t.match(await check(t, { 'apps/web.yaml': web }, { 'apps/web.yaml': changed }), passed)
  const kept = ['ConfigMap shop/settings', 'Namespace shop']
  const settings = configMap('settings', {})
  t.strictSame(
    (await check(t, { 'apps/settings.yaml': marked(settings, 'prune', 'Disabled') }, { 'apps/settings.yaml': null })).objects,
    kept,
  )
  t.strictSame((await check(t, {}, { 'apps/settings.yaml': marked(settings, 'reconcile', 'disabled') })).objects, kept)
})

t.test('a Kustomization with wait needs its claims to be bound', async (t) => {
  const fields = { provisioner: 'disks.example.com', volumeBindingMode: 'WaitForFirstConsumer' }
  const spec = { storageClassName: 'late', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
  const late = object('storage.k8s.io/v1', 'StorageClass', 'late', undefined, fields)
  const change = { 'apps/claim.yaml': [late, object('v1', 'PersistentVolumeClaim', 'unused', 'shop', { spec })] }
  t.match(await check(t, apps({ wait: true }), change), failure(/shop\/unused is never bound/))
  t.match(await check(t, {}, change), passed)
})

const metadata = (version, name = 'web') => ({ 'chart/Chart.yaml': { apiVersion: 'v2', name, version } })
const release = (spec = {}) => ({ 'apps/web.yaml': helmRelease('web', { chart: './chart' }, spec) })
const chart = (spec = {}) => ({ ...release(spec), ...metadata('1.0.0'), 'chart/templates/a.yaml': configMap('a', {}) })
const template = (content) => ({ ...metadata('1.1.0'), 'chart/templates/b.yaml': content })

t.test('a chart that Helm cannot render is a finding, unless the template reads the cluster', async (t) => {
  const broken = await check(t, chart(), template('\n{{ required "c is required" .Values.c }}'))
  t.match(broken, { ...failure(/c is required/), location: { file: /chart.templates.b\.yaml$/, line: 2 } })
  const reading = template('{{ required "the Secret is missing" (lookup "v1" "Secret" "shop" "token").data }}')
  t.equal((await check(t, chart(), reading)).outcome, 'inconclusive')
})

t.test('an upgrade treats CRDs as upgrade.crds says', async (t) => {
  function widgets(spec) {
    const properties = Object.fromEntries(Object.keys(spec).map((name) => [name, { type: 'integer' }]))
    const schema = { openAPIV3Schema: { type: 'object', properties: { spec: { type: 'object', properties } } } }
    const versions = [{ name: 'v1', served: true, storage: true, schema }]
    const definition = { group: 'example.com', names: { kind: 'Widget', plural: 'widgets' }, scope: 'Namespaced', versions }
    return {
      'chart/crds/a.yaml': object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', 'widgets.example.com', undefined, {
        spec: definition,
      }),
      'chart/templates/b.yaml': object('example.com/v1', 'Widget', 'first', 'shop', { spec }),
    }
  }
  const next = { ...metadata('1.1.0'), ...widgets({ size: 1, weight: 2 }) }
  t.match(await check(t, { ...chart({ upgrade: { crds: 'CreateReplace' } }), ...widgets({ size: 1 }) }, next), passed)
  t.match(await check(t, { ...chart(), ...widgets({ size: 1 }) }, next), failure(/weight/))
  t.match(await check(t, chart(), next), passed, 'a new CRD is created by default')
  t.match(await check(t, chart({ upgrade: { crds: 'Skip' } }), next), failure(/no matches for kind "Widget"/))
})

t.test("Helm gets the release's options", async (t) => {
  const both = (options) => ({ install: options, upgrade: options })
  const moved = { ...template(configMap('settings', {})), 'apps/settings.yaml': null }
  const user = deployment('web', 'shop')
  Object.assign(user.spec.template.spec.containers[0], { envFrom: [{ configMapRef: { name: 'settings' } }] })
  const using = { ...apps({ prune: false }), 'chart/templates/web.yaml': user }
  t.match(await check(t, { ...chart(), ...using }, moved), passed)
  t.match(await check(t, { ...chart(both({ disableTakeOwnership: true })), ...using }, moved), failure(/invalid ownership/))
  const strict = { ...metadata('1.1.0'), 'chart/values.schema.json': '{"required": ["absent"]}' }
  t.match(await check(t, chart(both({ disableSchemaValidation: true })), strict), passed)
  const hook = template({ ...configMap('b', { count: 1 }), metadata: { name: 'b', annotations: { 'helm.sh/hook': 'pre-upgrade' } } })
  t.match(await check(t, chart({ install: { disableHooks: true } }), hook), failure(/count/))
  t.match(await check(t, chart({ upgrade: { disableHooks: true } }), hook), passed)
})

t.test('another chart replaces the release, and the same version of a chart in Git is not deployed', async (t) => {
  const web = deployment('web', 'shop')
  const changed = structuredClone(web)
  changeSelector(changed)
  const renamed = { ...template(changed), ...metadata('1.0.0', 'other') }
  t.match(await check(t, { ...chart(), 'chart/templates/b.yaml': web }, renamed), passed)
  const { applications, notChecked } = await check(t, chart(), { 'chart/templates/b.yaml': configMap('b', {}) })
  t.match(
    applications.find(({ name }) => name.startsWith('helmrelease')),
    { status: 'unchanged' },
  )
  t.match(notChecked.join('\n'), 'raise the version in its Chart.yaml')
})

t.test('the mark that forces a change also counts on the old object', async (t) => {
  const changed = deployment('web', 'shop')
  changeSelector(changed)
  t.match(await check(t, { 'apps/web.yaml': marked(deployment('web', 'shop'), 'force', 'enabled') }, { 'apps/web.yaml': changed }), passed)
})

t.test('an expression for health must parse', async (t) => {
  const withExpression = (current) => ({
    ...apps({ healthCheckExprs: [{ apiVersion: 'example.com/v1', kind: 'Widget', current }] }),
    'apps/more.yaml': configMap('more', {}),
  })
  t.match(await check(t, {}, withExpression("status.?conditions.orValue([]).all(i, one, one.status == 'True')")), passed)
  t.match(await check(t, {}, withExpression('status.ready ==')), failure(/current is not valid CEL/))
})

t.test('post hooks run only when the Jobs of a release have succeeded', async (t) => {
  const containers = [{ name: 'main', image: 'task:1', envFrom: [{ configMapRef: { name: 'late' } }] }]
  const task = object('batch/v1', 'Job', 'task', 'shop', { spec: { template: { spec: { restartPolicy: 'Never', containers } } } })
  const late = { ...configMap('late', {}), metadata: { name: 'late', annotations: { 'helm.sh/hook': 'post-install,post-upgrade' } } }
  const impatient = { disableWaitForJobs: true }
  t.match(await check(t, chart(), template([task, late])), failure(/Job shop\/task/))
  t.match(await check(t, chart({ install: impatient, upgrade: impatient }), template([task, late])), passed)
})

t.test('a flag of the controllers makes what it affects inconclusive, and so does Helm 3', async (t) => {
  const more = { 'apps/more.yaml': configMap('more', {}) }
  const withFlag = (flag) => ({ 'apps/flags.yaml': configMap('flags', { flag }) })
  t.match(await check(t, withFlag('--default-service-account=default'), more), {
    outcome: 'inconclusive',
    notChecked: [/--default-service-account/],
  })
  t.match(await check(t, withFlag('--feature-gates=UseHelm3Defaults=true'), more), passed)
  const rendered = chart({ commonMetadata: { labels: { a: 'b' } }, upgrade: { disableTakeOwnership: true } })
  t.match(await check(t, rendered, template(configMap('b', {}))), { outcome: 'inconclusive', notChecked: [/disableTakeOwnership/] })
  const { PATH, TROUPE_HELM3_BIN } = process.env
  if (!TROUPE_HELM3_BIN)
    return t.test('Helm 3', { skip: 'TROUPE_HELM3_BIN is not set: micromamba install -c conda-forge kubernetes-helm=3' })
  process.env.PATH = [TROUPE_HELM3_BIN, PATH].join(delimiter)
  t.teardown(() => (process.env.PATH = PATH))
  t.match(await check(t, chart(), template(configMap('b', {}))), { outcome: 'inconclusive', notChecked: [/needs Helm 4/] })
  t.match(await check(t, chart({ install: { serverSideApply: false } }), template(configMap('b', {}))), passed)
})
