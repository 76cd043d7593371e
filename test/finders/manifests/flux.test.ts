/** What the check builds from Flux's objects. test/oracle/gitops/ compares the same behaviour with the real controllers. */
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { Hosting, placeAt } from '../../oracle/gitops/hosting.js'
import { configMap, echoChart, follow, git, helmRelease, kustomization, object, repository, repoURL } from './gitops-samples.js'

t.setTimeout(300_000)

const variable = (expression) => `\${${expression}}`
const source = (spec, name = 'flux-system') =>
  object('source.toolkit.fluxcd.io/v1', 'GitRepository', name, 'flux-system', { spec: { interval: '1m', url: repoURL, ...spec } })
const named = (...names) => Object.fromEntries(names.map((path) => [`${path}.yaml`, configMap(path.split('/').at(-1), {})]))
const namesOf = ({ objects }) => objects?.map(({ metadata }) => metadata.name).sort()

async function apps(t, files, spec = {}, others = []) {
  const root = repository(t, { 'cluster/apps.yaml': [kustomization('apps', './apps', spec), ...others], ...files })
  return (await follow(join(root, 'cluster')))['kustomization/flux-system/apps']
}

t.test('the artifact of a source', async (t) => {
  const files = named('apps/a', 'apps/prod/b', 'apps/prod/c')
  t.strictSame(namesOf(await apps(t, { ...files, '.sourceignore': '/*\n!/apps/prod/\n' })), ['b', 'c'], 'a folder of an ignored one')
  const overriding = source({ ignore: '!b.yaml' })
  t.strictSame(namesOf(await apps(t, { ...files, 'apps/.sourceignore': 'prod/' }, {}, [overriding])), ['a', 'b'], 'spec.ignore is last')
  t.strictSame(namesOf(await apps(t, files, {}, [source({ sparseCheckout: ['apps/prod'] })])), ['b', 'c'])
  t.match(await apps(t, files, {}, [source({ sparseCheckout: ['apps', 'absent'] })]), { problem: /"absent" does not exist/ })
  const listed = { ...files, 'apps/kustomization.yaml': { resources: ['a.yaml'] }, '.sourceignore': 'a.yaml' }
  t.match(await apps(t, listed), { problem: /"apps\/a.yaml" is not in the source's artifact/ })
  const hidden = { ...files, 'apps/cloudbuild.yaml': configMap('d', {}) }
  t.strictSame(namesOf(await apps(t, hidden)), ['a', 'b', 'c'])
  t.strictSame(namesOf(await apps(t, { ...hidden, '.sourceignore': '*.md' })), ['a', 'b', 'c', 'd'], 'any pattern replaces the defaults')

  const root = repository(t, { 'cluster/apps.yaml': kustomization('apps', './apps'), ...named('apps/a', 'shared/b') })
  symlinkSync('../shared/b.yaml', join(root, 'apps/b.yaml'))
  t.strictSame(namesOf((await follow(join(root, 'cluster')))['kustomization/flux-system/apps']), ['a'], 'it has no links')
})

t.test('a range of versions selects the latest tag of another repository', async (t) => {
  const hosting = new Hosting(join(repository(t, { 'a.txt': '' }), '..'))
  const other = { name: 'other', base: {}, next: {}, ...placeAt(await hosting.start(), 'other') }
  t.teardown(() => hosting.stop())
  hosting.publish(other)
  for (const version of ['1.2.0', '1.10.0', '2.0.0']) {
    hosting.commit(other, { 'deploy/a.yaml': configMap(`of-${version}`, {}) })
    git(hosting.treeOf(other), 'tag', `v${version}`)
  }
  const spec = { path: './deploy', sourceRef: { kind: 'GitRepository', name: 'other' } }
  const at = (ref) => apps(t, {}, spec, [source({}), source({ url: other.gitUrl, ref }, 'other')])
  t.strictSame(namesOf(await at({ semver: '1.x', tag: 'v2.0.0' })), ['of-1.10.0'])
  t.strictSame(namesOf(await at({ semver: '1.2.0' })), ['of-1.2.0'])
  t.match(await at({ semver: '>=3.0.0' }), { problem: /has no tag in the range >=3.0.0/ })
})

t.test('a source of the same name in another namespace is not assumed', async (t) => {
  const sourceRef = { kind: 'GitRepository', name: 'fleet', namespace: 'shop' }
  t.match(await apps(t, named('apps/a'), { sourceRef }, [source({}, 'fleet')]), { problem: /Did you mean flux-system\/fleet/ })
})

t.test('variables', async (t) => {
  const labelled = { ...configMap('a', {}), metadata: { name: 'a', labels: { [`${variable('DOMAIN')}/team`]: 'shop' } } }
  const inKey = await apps(t, { 'apps/a.yaml': labelled }, { postBuild: { substitute: { DOMAIN: 'example.com' } } })
  t.strictSame(inKey.objects[0].metadata.labels, { 'example.com/team': 'shop' })
  const files = { 'apps/a.yaml': configMap(variable('NAME:=b'), {}) }
  t.strictSame(namesOf(await apps(t, files, { postBuild: { substituteStrategy: 'Always' } })), ['b'])
  t.strictSame(namesOf(await apps(t, files, { postBuild: {} })), [variable('NAME:=b')])
})

t.test('a Kustomization drops unknown fields and hook annotations, and skips marked objects', async (t) => {
  const marked = (name, annotations) => ({ ...configMap(name, {}), metadata: { name, namespace: 'shop', annotations } })
  const role = object('rbac.authorization.k8s.io/v1', 'Role', 'b', 'shop', { rule: [] })
  const all = [{ ...marked('a', { 'helm.sh/hook': 'test' }), date: {} }, role, marked('c', { 'kustomize.toolkit.fluxcd.io/ssa': 'Ignore' })]
  const { objects } = await apps(t, { 'apps/all.yaml': all })
  t.strictSame(objects, [role, marked('a', {})])
})

t.test('the order of values', async (t) => {
  const template = 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata: {values: {{ omit .Values "b" "c" "d" | toJson | quote }}}\n'
  async function valuesWith(values, ...sources) {
    const valuesFrom = sources.map(([, fields], i) => ({ kind: 'ConfigMap', name: `from-${i}`, ...fields }))
    const maps = sources.map(([text], i) => configMap(`from-${i}`, { 'values.yaml': text }))
    const release = helmRelease('web', { chart: './chart' }, { values, valuesFrom })
    const root = repository(t, { ...echoChart('chart'), 'chart/templates/echo.yaml': template, 'cluster/web.yaml': [release, ...maps] })
    return JSON.parse((await follow(join(root, 'cluster')))['helmrelease/shop/web'].objects[0].data.values)
  }
  t.strictSame(await valuesWith({}, ['path', { targetPath: 'a' }], ['a: later']), { a: 'later' })
  t.strictSame(await valuesWith({ a: 'inline' }, ['path', { targetPath: 'a' }]), { a: 'inline' })
  t.strictSame(await valuesWith({ e: { f: 'inline' } }, ['path', { targetPath: 'e.f' }]), { a: 'default', e: { f: 'path' } })
  const typed = await valuesWith(
    {},
    ['1', { targetPath: 'e[1]' }],
    ['"2"', { targetPath: 'e[0]' }],
    ['3,', { targetPath: 'a', literal: true }],
  )
  t.strictSame(typed, { a: '3,', e: ['2', 1] })
})

t.test('post-renderers get the hooks, unless the strategy is nohooks', async (t) => {
  const hook = 'apiVersion: v1\nkind: Secret\nmetadata:\n  name: hook\n  annotations:\n    helm.sh/hook: pre-install\n'
  const patches = [{ target: { kind: 'Secret' }, patch: '[{"op": "add", "path": "/type", "value": "patched"}]' }]
  async function typeWith(postRenderStrategy) {
    const release = helmRelease('web', { chart: './chart' }, { postRenderers: [{ kustomize: { patches } }], postRenderStrategy })
    const root = repository(t, { ...echoChart('chart'), 'chart/templates/hook.yaml': hook, 'cluster/web.yaml': release })
    return (await follow(join(root, 'cluster')))['helmrelease/shop/web'].objects.find(({ kind }) => kind === 'Secret').type
  }
  t.strictSame([await typeWith(undefined), await typeWith('nohooks')], ['patched', undefined])
})
