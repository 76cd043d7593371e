/**
 * An input with too many objects, pods or nodes must be refused before it is parsed or built. Most inputs here also contain an error that
 * parsing or building would report. If that error appears (`reachedParser`), the input has passed the size check.
 */
import t from 'tap'
import { toYaml } from '../../../src/kubernetes/api/codec/yaml-text.js'
import { checkManifests } from '../../../src/library/sim.js'
import { broken, objects, reachedParser } from '../../support/oversized.js'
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
const check = (source, options?) => checkManifests([`${broken}a: b\n`, source], options)

t.test('5,000 objects reach the parser, and 5,001 do not', async (t) => {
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
    await t.rejects(check(write(objects(5_000))), reachedParser, shape)
    await t.rejects(check(write(objects(5_001))), { code: 'InvalidManifest', message: /5001 objects, and the limit is 5000/ }, shape)
  }
  await t.rejects(check(objects(5_000), { upgradeTo: documents(objects(5_000)) }), reachedParser)
  await t.rejects(check([], { upgradeTo: documents(objects(5_001)) }), /5001 objects/)
})

t.test('nested objects and the files of other tools do not count towards the limit', async (t) => {
  const [all, [one]] = [objects(5_001), objects(1)]
  for (const source of [
    toYaml({ ...one, data: { a: documents(all), b: JSON.stringify(list(all)) } }),
    toYaml({ ...one, kind: 'Bundle', items: all }),
    t.testdir({
      'catalog.yaml': documents(all.map((object) => ({ ...object, apiVersion: 'backstage.io/v1alpha1' }))),
      'data.json': JSON.stringify({ items: all }),
      'values.yaml': '['.repeat(300),
    }),
  ])
    await t.rejects(check(source), reachedParser)
})

t.test('pods and nodes are counted as the check would run them', async (t) => {
  await t.rejects(check(documents([web(500), ...objects(501, 'Pod')])), /1001 pods, and the limit is 1000/)
  await t.rejects(check(documents(objects(101, 'Node'))), /101 nodes, and the limit is 100/)
  const owned = { uid: 'a', labels: { 'pod-template-hash': 'x' }, ownerReferences: [{ kind: 'ReplicaSet', name: 'web-x' }] }
  for (const [what, text] of Object.entries({
    'owned pods': documents([...objects(1_000, 'Pod', owned), web(1_000)]),
    'a later definition': documents([web(2_000), web(1, { namespace: 'default' })]),
    'a merge key': `${documents([web(2_000)])}  <<: {replicas: 1}\n`,
    'hooks that do not run': documents(objects(1_001, 'Pod', { annotations: { 'helm.sh/hook': 'test' } })),
    'repeated nodes': documents([...objects(100, 'Node'), ...objects(100, 'Node')]),
  }))
    await t.rejects(check(text), reachedParser, what)
})

t.test('an oversized kustomization is refused before it is built, unless it may drop objects', needs('kubectl'), async (t) => {
  const files = { 'a.yaml': documents(objects(5_001)), 'drop.yaml': '$patch: delete' }
  const folder = (more = '') => t.testdir({ ...files, 'kustomization.yaml': `resources: [missing.yaml, a.yaml]\n${more}` })
  await t.rejects(check(folder()), /5001 objects/)
  await t.rejects(check(folder('patches: [path: drop.yaml]')), /missing.yaml/)
  await t.rejects(check(folder(), { exclude: ['a.yaml'] }), /missing.yaml/)
})

t.test('an oversized chart is refused before Helm installs it', needs('helm'), async (t) => {
  const chart = t.testdir({ 'Chart.yaml': 'apiVersion: v2\nname: a\nversion: 1.0.0', templates: { 'a.yaml': documents(objects(5_001)) } })
  // readInput() makes Helm install the chart and does not count the objects afterwards, so this error must come from the earlier count.
  await t.rejects(readInput([], { chart }), /5001 objects/)
})
