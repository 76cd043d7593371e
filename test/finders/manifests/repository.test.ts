/** What a check reads, skips and refuses in a folder that has more than manifests. */
import { join, sep } from 'node:path'
import t from 'tap'
import { readManifests } from '../../../src/cluster/threads/handle/drivers/manifests.js'
import { checkManifests } from '../../../src/library/sim.js'
import { readInput } from './read-input.js'
import { chart, deployment, needs } from './samples.js'

const named = (name: string) => deployment.replaceAll('web', name)
const app = (name: string, more = '') => ({ 'kustomization.yaml': `resources: [app.yaml]\n${more}`, 'app.yaml': named(name) })

async function read(dir: string, ...exclude: string[]) {
  const { manifests, remarks } = await readInput(dir, { exclude })
  return {
    names: manifests
      .map(({ object }) => object.metadata.name)
      .sort()
      .join(' '),
    skipped: [...remarks.skipped, ...remarks.unread].map(([, path]) => path.slice(dir.length + 1).replaceAll(sep, '/')).sort(),
    assumed: remarks.assumed,
  }
}

t.test("other tools' files are skipped and listed", async (t) => {
  const others = {
    'compose.yaml': 'services: {web: {image: web}}',
    'values-prod.yaml': 'kind: DaemonSet\nrules: []',
    'skaffold.yaml': 'apiVersion: skaffold/v4beta6\nkind: Config\nmetadata: {name: shop}',
    'cluster.yaml': 'apiVersion: kind.x-k8s.io/v1alpha4\nkind: Cluster',
    'package.json': '{"name": "shop"}',
    'tsconfig.json': '{\n// a: b: c\n"files": [],}',
    'drone.yml': 'kind: pipeline\nsteps: []',
    'datasources.yaml': 'apiVersion: 1\ndatasources: []',
    'patch.yaml': '- {op: remove, path: /spec}',
    'releases.yaml': 'name: {{ .Name }}',
    node_modules: { 'a.yaml': named('a') },
    chart,
  }
  const dir = t.testdir({ ...others, 'values.yaml': deployment })
  t.same(await read(dir), { names: 'web', skipped: Object.keys(others).sort(), assumed: [] })
  await t.rejects(read(join(dir, 'compose.yaml')), { code: 'InvalidManifest' }, 'unless the user names one')
  await t.rejects(readManifests(dir), { code: 'InvalidManifest', message: /it is a Helm chart/ }, 'apply() skips nothing')
  await t.rejects(checkManifests(dir, { exclude: ['values.yaml'] }), { code: 'InvalidManifest', message: /Skipped Helm charts/ })
})

for (const [title, text] of Object.entries({
  'no kind': deployment.replace(/kind.*\n/, ''),
  'no apiVersion': deployment.replace(/apiVersion.*\n/, ''),
  'neither of them': deployment.replace(/.*\n.*\n/, ''),
  'no name': deployment.replace('{name: web}', '{}'),
  'only its first line': 'apiVersion: v1',
  'only a spec': 'spec: {replicas: 2}',
  'no spaces': 'apiVersion:v1\nkind:Namespace',
  'a syntax error': deployment.replace('}]', '}'),
  'nothing but a syntax error': 'a: [',
  'a template': deployment.replace('2', '{{ .Replicas }}'),
  'a stray document': `${deployment}---\nreplicas: 3`,
}))
  t.test(`a manifest with ${title} is an error`, async (t) => {
    const dir = t.testdir({ 'good.yaml': deployment, 'bad.yaml': text })
    await t.rejects(read(dir), { code: 'InvalidManifest', message: /bad.yaml.*the exclude option/s })
    t.has(await read(dir, 'bad.yaml'), { names: 'web', skipped: ['bad.yaml'] })
  })

t.test('an exclude pattern matches folders, file names, globs and absolute paths', async (t) => {
  const dir = t.testdir({ 'a.yaml': named('a'), old: { 'b.dev.yaml': named('b'), deep: { 'a.yaml': named('c') } } })
  for (const [pattern, names] of [
    ['old/', 'a'],
    ['old/**', 'a'],
    ['*.dev.yaml', 'a c'],
    ['a.yaml', 'b'],
    ['old/*.yaml', 'a c'],
    ['old/**/*.yaml', 'a'],
    [join(dir, 'a.yaml'), 'b c'],
  ])
    t.equal((await read(dir, pattern)).names, names, pattern)
  t.match(await read(dir, 'ol', './old'), { names: 'a b c', assumed: [/"ol" .* matches nothing/, /".\/old"/] })
})

t.test('kustomizations that share a component are all read, and an unused component is skipped', needs('kubectl'), async (t) => {
  const header = 'apiVersion: kustomize.config.k8s.io/v1alpha1\nkind: Component\n'
  const component = { 'kustomization.yaml': `${header}nameSuffix: -x\nresources: [job.yaml]`, 'job.yaml': named('backup') }
  const [a, b] = ['a', 'b'].map((name) => app(name, `namespace: ${name}\ncomponents: [../shared]`))
  const dir = t.testdir({ a, b, shared: component, spare: { ...component } })
  t.same(await read(dir), { names: 'a-x b-x backup-x backup-x', skipped: ['spare'], assumed: [] })
  t.equal((await readManifests(dir)).length, 4)
})

t.test('two overlays of one base are an error until one of them is excluded', needs('kubectl'), async (t) => {
  const [dev, prod] = ['dev', 'prod'].map((name) => ({ 'kustomization.yaml': `resources: [../base]\nnamePrefix: ${name}-` }))
  const dir = t.testdir({ base: app('web'), dev, prod })
  await t.rejects(read(dir), { code: 'InvalidManifest', message: /Name one of: \S+dev, \S+prod\n/ })
  for (const exclude of [['dev'], ['dev', 'base']]) t.equal((await read(dir, ...exclude)).names, 'prod-web')
})

t.test('excluded, unused and plugin-based parts of a kustomization are skipped and listed', needs('kubectl'), async (t) => {
  const ksops = 'apiVersion: viaduct.ai/v1\nkind: ksops\nmetadata: {name: a}\nfiles: [secret.yaml]'
  const dir = t.testdir({
    all: {
      'kustomization.yaml': 'resources: [a, b]',
      a: { ...app('a', 'generators: [ksops.yaml]'), 'ksops.yaml': ksops },
      b: app('b'),
      c: app('c'),
    },
    inflated: app('d', 'helmCharts: [{name: d}]'),
  })
  t.same(await read(dir, 'b'), { names: 'a', skipped: ['all/a/ksops.yaml', 'all/b', 'all/c', 'inflated'], assumed: [] })
  const { remarks } = await readInput([dir, join(dir, 'all/c')], {})
  t.notMatch(remarks.skipped.join(), join(dir, 'all/c'), 'a path that is also named is checked')
})
