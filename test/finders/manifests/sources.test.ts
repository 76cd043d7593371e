/** What a check reads from files, kustomizations and charts, and where it locates their fields. */
import { join, relative } from 'node:path'
import t from 'tap'
import { readInput } from './read-input.js'
import { budget, chart, deployment, needs } from './samples.js'

const replicas = ['spec', 'replicas']
const node = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'a' } }

t.test('files, text and objects', async (t) => {
  const rendered = `---\n# Source: shop/templates/web.yaml\n${deployment}`
  const dir = t.testdir({ 'a.yaml': Buffer.from(`\ufeff${rendered.replaceAll('\n', '\r\n')}`, 'utf16le') })
  const { manifests } = await readInput([dir, rendered, deployment, node], {})
  t.strictSame(
    manifests.map((one) => one.locate(replicas)),
    [
      { file: join(dir, 'a.yaml'), line: 7 },
      { file: 'shop/templates/web.yaml', line: 7, renderedBy: 'helm' },
      { file: '<text>', line: 5 },
      { file: '<object>' },
    ],
  )
})

t.test('a kustomization', needs('kubectl'), async (t) => {
  const dir = t.testdir({
    base: { 'kustomization.yaml': 'resources: [web.yaml, budget.yaml]\nnameSuffix: -a', 'web.yaml': deployment, 'budget.yaml': budget },
    prod: {
      'kustomization.yaml': `resources: [../base]
namePrefix: prod-
namespace: prod
commonLabels: {env: prod}
replicas: [{name: web, count: 5}]
patches: [{path: patch.yaml}]
configMapGenerator: [{name: made}]`,
      'patch.yaml': budget.replace(/ {2}selector.*\n/, '').replace('2', '4'),
    },
  })
  const { manifests } = await readInput(join(dir, 'prod'), {})
  const place = (kind: string, ...field: string[]): string => {
    const { file, line, renderedBy } = manifests.find(({ object }) => object.kind === kind).locate(field)
    return `${relative(dir, file).replaceAll('\\', '/')}:${renderedBy ?? line}`
  }
  t.equal(place('Deployment', 'spec', 'selector'), 'base/web.yaml:6')
  t.equal(place('Deployment', 'spec', 'strategy'), 'base/web.yaml:4')
  t.equal(place('PodDisruptionBudget', 'spec', 'minAvailable'), 'prod/patch.yaml:5')
  t.equal(place('Deployment', ...replicas), 'prod/kustomization.yaml:kustomize', 'not the value that the overlay replaces')
  t.equal(place('ConfigMap'), 'prod/kustomization.yaml:kustomize')
})

t.test('a chart that replaces manifests is rendered', needs('helm'), async (t) => {
  const dir = t.testdir(chart)
  const options = { upgradeTo: dir, set: ['least=3'], release: 'one', namespace: 'shop', kubernetesVersion: '1.34' }
  const about = (await readInput(deployment, options)).upgradeTo.find(({ object }) => object.kind === 'ConfigMap')
  t.same(about.object['data'], { about: 'one shop true 34 3' })
  t.has(about.locate([]), { file: join(dir, 'templates/about.yaml'), renderedBy: 'helm' })
  await t.rejects(readInput([], { chart: dir, values: [join(dir, 'absent.yaml')] }), { code: 'InvalidManifest', message: /absent.yaml/ })
})

t.test('misplaced charts and their options', async (t) => {
  const dir = t.testdir({ chart })
  await t.rejects(readInput(join(dir, 'chart'), {}), { code: 'InvalidOption', message: /Use the chart option/ })
  for (const options of [
    { set: ['a=b'] },
    { release: 'a' },
    { chart: '' },
    { upgradeTo: ['a.tgz', 'b.tgz'] },
    { values: ['-'], chart: dir },
    { kubernetesVersion: '2', chart: dir },
  ])
    await t.rejects(readInput(deployment, options), { code: 'InvalidOption', details: { option: Object.keys(options)[0] } })
})
