/**
 * Reading must stop at the first object past the limit, and an oversized input must not be built or installed. Most inputs here end with a
 * syntax error. If that error appears (`reachedEnd`), the input has passed the size check.
 */
import t from 'tap'
import { checkPodsAndNodes } from '../../../src/finders/manifests/input/size.js'
import { toYaml } from '../../../src/kubernetes/api/codec/yaml-text.js'
import { checkManifests } from '../../../src/library/sim.js'
import { broken, objects, reachedEnd } from '../../support/oversized.js'
import { readInput } from './read-input.js'
import { needs } from './samples.js'

const documents = (all: object[]) => all.map((one) => `---\n${toYaml(one)}`).join('')
const list = (items: object[]) => ({ apiVersion: 'v1', items, kind: 'List' })
const web = (replicas: number, metadata = {}) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web', ...metadata },
  spec: { replicas },
})
const check = (source, options?) => checkManifests([source, broken], options)

t.test('5,000 objects are read, and reading stops at 5,001', async (t) => {
  for (const [shape, write] of Object.entries({
    documents,
    'a byte order mark, CRLF and empty documents': (all) =>
      `\ufeff${documents(all).replaceAll('---', '---\n--- # a').replaceAll('\n', '\r\n')}`,
    'a YAML List': (all) => toYaml(list(all)),
    'nested JSON Lists': (all) => JSON.stringify(list([list(all)]), null, 2),
    'JSON objects in a row': (all) => all.map((one) => JSON.stringify(one)).join('\n'),
    'a typed list': (all) => toYaml({ ...list(all.map(({ metadata }) => ({ metadata }))), kind: 'ConfigMapList' }),
    'a folder': (all) => t.testdir({ 'a.yaml': documents(all.slice(0, 9)), 'b.yaml': documents(all.slice(9)) }),
    'text and objects': (all) => [documents(all.slice(0, 9)), all.slice(9)],
  })) {
    await t.rejects(check(write(objects(5_001))), { code: 'InvalidManifest', message: /5001 objects, and the limit is 5000/ }, shape)
  }
  await t.rejects(check(documents(objects(6_000)) + broken), /5001 objects/)
  await t.rejects(checkManifests(objects(5_000), { upgradeTo: documents(objects(5_000)) + broken }), reachedEnd)
  await t.rejects(checkManifests(objects(1), { upgradeTo: documents(objects(5_001)) + broken }), /5001 objects/)
})

t.test('nested objects and the files of other tools do not count towards the limit', async (t) => {
  const all = objects(5_001)
  const [one] = all
  for (const source of [
    toYaml({ ...one, data: { a: documents(all), b: JSON.stringify(list(all)) } }),
    toYaml({ ...one, kind: 'Bundle', items: all }),
    t.testdir({
      'catalog.yaml': documents(all.map((object) => ({ ...object, apiVersion: 'backstage.io/v1alpha1' }))),
      'data.json': JSON.stringify({ items: all }),
      'values.yaml': '['.repeat(300),
    }),
  ])
    await t.rejects(check(source), reachedEnd)
})

t.test('too many pods or nodes are refused', async (t) => {
  await t.rejects(checkManifests([web(500), ...objects(501, 'Pod')]), /1001 pods, and the limit is 1000/)
  await t.rejects(checkManifests(objects(101, 'Node')), /101 nodes, and the limit is 100/)
})

t.test("a chart's pods and nodes are counted as the check would run them", async (t) => {
  const owned = { uid: 'a', labels: { 'pod-template-hash': 'x' }, ownerReferences: [{ kind: 'ReplicaSet', name: 'web-x' }] }
  for (const [what, all] of Object.entries({
    'owned pods': [...objects(1_000, 'Pod', owned), web(1_000)],
    'a later definition': [web(2_000), web(1, { namespace: 'default' })],
    'hooks that do not run': objects(1_001, 'Pod', { annotations: { 'helm.sh/hook': 'test' } }),
    'repeated nodes': [...objects(100, 'Node'), ...objects(100, 'Node')],
  }))
    t.doesNotThrow(() => checkPodsAndNodes(all, 'default', 'install'), what)
})

t.test('an oversized kustomization is refused before it is built, unless it may drop objects', needs('kubectl'), async (t) => {
  const files = { 'a.yaml': documents(objects(5_001)), 'drop.yaml': '$patch: delete' }
  const folder = (more = '') => t.testdir({ ...files, 'kustomization.yaml': `resources: [missing.yaml, a.yaml]\n${more}` })
  await t.rejects(check(folder()), /5001 objects/)
  await t.rejects(check(folder('patches: [path: drop.yaml]')), /missing.yaml/)
  await t.rejects(check(folder(), { exclude: ['a.yaml'] }), /missing.yaml/)
})

t.test('an oversized chart is refused before Helm installs it', needs('helm'), async (t) => {
  const chartOf = (text: string) => t.testdir({ 'Chart.yaml': 'apiVersion: v2\nname: a\nversion: 1.0.0', templates: { 'a.yaml': text } })
  // readInput() makes Helm install the chart and does not count the objects afterwards, so these errors come from the earlier count.
  await t.rejects(readInput(objects(4_999), { chart: chartOf(documents(objects(3, 'Secret'))) }), /5001 objects/)
  await t.rejects(readInput([], { chart: chartOf(documents([web(1_001)])) }), /1001 pods/)
  await t.rejects(readInput([], { chart: chartOf(`${documents(objects(1))}data: ${'['.repeat(251)}${']'.repeat(251)}`) }), /max depth/)
})
