/** Reading users' files: encodings, limits, lists and kustomizations. */
import { createReadStream } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { readConfigFile } from '../../../src/cluster/config/config-file.js'
import { readManifests } from '../../../src/cluster/threads/handle/drivers/manifests.js'
import { readPlan } from '../../../src/finders/hunt/search/plans.js'
import { readDocument, readTextFile, readTextStream } from '../../../src/kubernetes/client/drivers/user-file.js'
import { noKubectl } from '../../support/kubectl.js'

const configMap = (name: string, data = '{}') => `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ${name}}\ndata: ${data}\n`
const summary = async (source: unknown) =>
  Object.fromEntries((await readManifests(source)).map(({ metadata, data }) => [metadata.name, data]))

t.test('UTF-16 and UTF-8 with a byte order mark are read', async (t) => {
  const text = `\ufeff${configMap('a', '{b: é}').replaceAll('\n', '\r\n')}`
  const files = { 'le.yaml': Buffer.from(text, 'utf16le'), 'be.yaml': Buffer.from(text, 'utf16le').swap16(), 'bom.yaml': text }
  const dir = t.testdir(files)
  for (const name of Object.keys(files)) {
    t.same(await summary(join(dir, name)), { a: { b: 'é' } }, name)
    t.match(await readDocument(join(dir, name)), { apiVersion: 'v1', data: { b: 'é' } }, name)
    t.equal(await readTextStream(name, createReadStream(join(dir, name), { highWaterMark: 1 }), 1), text.slice(1), name)
  }
})

t.test('bytes that are not valid text are refused, and never change a value', async (t) => {
  const dir = t.testdir({
    'latin1.yaml': Buffer.from('a: 1\nb: café\n', 'latin1'),
    'cut.yaml': Buffer.from('\ufeffa: 1\nb: 2', 'utf16le').subarray(0, -1),
    'replacement.yaml': 'a: \ufffd',
    'replacement-16.yaml': Buffer.from('\ufeffa: \ufffd', 'utf16le'),
  })
  const invalid = { code: 'FileUnusable', message: /line 2 is not valid text; save the file as UTF-8/ }
  for (const name of ['latin1.yaml', 'cut.yaml']) {
    await t.rejects(readManifests(join(dir, name)), invalid, name)
    await t.rejects(readTextStream(name, createReadStream(join(dir, name)), 1), invalid, name)
  }
  for (const name of ['replacement.yaml', 'replacement-16.yaml']) t.same(await readDocument(join(dir, name)), { a: '\ufffd' }, name)
})

t.test('an error names the file and the cause', async (t) => {
  const dir = t.testdir({
    'empty.yaml': '# nothing\n',
    'nameless.yaml': 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name:\n',
    'number.yaml': configMap('2024'),
    'plan.yaml': 'name: p\nduration:\n',
    'large.yaml': ' '.repeat(2 ** 20 + 1),
  })
  const path = (name: string) => join(dir, `${name}.yaml`)
  await t.rejects(readManifests(path('empty')), { code: 'InvalidManifest', message: /empty.yaml": it is empty, or contains no Kubernetes/ })
  await t.rejects(readManifests('# nothing\n---\n'), { code: 'InvalidManifest', message: /the manifest text: it is empty/ })
  t.same(await summary([path('empty'), configMap('a')]), { a: {} }, 'as in kubectl, an empty file may be beside others')
  await t.rejects(readManifests(path('nameless')), { message: /nameless.yaml": metadata.name has no value/ })
  await t.rejects(readManifests(path('number')), { message: /number.yaml": metadata.name .* is 2024; put it in quotes/ })
  await t.rejects(readDocument(path('empty')), { code: 'FileUnusable', message: /empty.yaml": the file is empty/ })
  await t.rejects(readPlan(path('plan'), { readDocument }), { code: 'InvalidPlan', message: /plan.yaml": duration has no value/ })
  t.throws(() => readConfigFile('c.yaml', 'nodes:\n'), { message: /"c.yaml": nodes: it has no value/ })
  t.throws(() => readTextFile(path('large'), { maxMiB: 1 }), { code: 'FileUnusable', message: /large.yaml": it is larger than 1 MiB/ })
  t.throws(() => readTextFile(dir), { message: /it is a directory/ })
})

t.test('the items of a typed list get its apiVersion and kind', async (t) => {
  const text =
    '{"apiVersion": "v1", "kind": "PodList", "items": [{"metadata": {"name": "p"}}]}{"apiVersion": "v1", "kind": "List", "items": null}'
  t.same(await readManifests(text), [{ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p' } }])
})

const patched = (file: string, name: string) => ({
  [file]: 'resources: [base.yaml]\npatches: [{path: patch.yaml}]\n',
  'base.yaml': configMap(name, '{host: db}'),
  'patch.yaml': configMap(name, '{debug: all}'),
})

t.test('a kustomization is built, and its patches are not objects', { skip: noKubectl() }, async (t) => {
  const dir = t.testdir({
    apps: {
      a: patched('kustomization.yaml', 'a'),
      b: patched('kustomization.yml', 'b'),
      c: patched('Kustomization', 'c'),
      'd.yaml': configMap('d'),
    },
    config: { base: patched('kustomization.yaml', 'a'), prod: { 'kustomization.yaml': 'resources: [../base]\nnamePrefix: prod-\n' } },
    broken: { 'kustomization.yaml': 'resources: [missing.yaml]\n' },
  })
  const data = { host: 'db', debug: 'all' }
  t.same(await summary(join(dir, 'apps')), { a: data, b: data, c: data, d: {} })
  t.same(await summary(join(dir, 'apps/c/Kustomization')), { c: data })
  t.same(await summary(join(dir, 'config/prod')), { 'prod-a': data })
  await t.rejects(readManifests(join(dir, 'config')), { code: 'InvalidManifest', message: /Name one of: .*base, .*prod$/ })
  await t.rejects(readManifests(join(dir, 'broken')), { code: 'InvalidManifest', message: /broken.kustomization.yaml": .*missing.yaml/s })
  await t.rejects(readManifests(join(dir, 'apps/a'), AbortSignal.abort()), { code: 'Aborted' })
})

t.test('a kustomization that cannot be built is refused by name', async (t) => {
  const dir = t.testdir(patched('kustomization.yaml', 'a'))
  const { PATH } = process.env
  t.teardown(() => void Object.assign(process.env, { PATH }))
  process.env.PATH = dir
  await t.rejects(readManifests(dir), { code: 'FileUnusable', message: /kustomization.yaml": neither kustomize nor kubectl/ })
  const text = 'apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\nmetadata: {name: a}'
  await t.rejects(readManifests(text), { code: 'InvalidManifest', message: /input for kustomize/ })
})
