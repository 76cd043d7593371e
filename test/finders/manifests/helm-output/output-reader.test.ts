import t from 'tap'
import { createOutputReader, readOutput } from '../../../../src/finders/manifests/helm/drivers/templates.js'

const object = (name, kind = 'ConfigMap') => `apiVersion: v1\nkind: ${kind}\nmetadata:\n  name: ${name}\n`
const from = (file, text) => `---\n# Source: shop/${file}.yaml\n${text}`
const parts = [
  from('crds/all', ['a', 'b'].map((name) => object(name, 'CustomResourceDefinition')).join('---\n')),
  from('templates/kept', `${object('kept')}data:\n  text: |+\n    ---\n    # Source: shop/templates/inner.yaml\n\n`),
  from('templates/windows', object('windows').replaceAll('\n', '\r\n')),
  from('templates/empty', '# nothing\n'),
  from('templates/two', `${object('first')}---\n${object('unnamed')}`),
  from('templates/json', '{"apiVersion": "v1", "kind": "Secret",\n"metadata": {"name": "json"}}\n'),
]
const shown = (manifests) => manifests.map(({ locate, ...rest }) => ({ ...rest, at: [locate([]), locate(['metadata', 'name'])] }))

t.test('cached documents get the same values and locations as a fresh read, wherever they are in the output', async (t) => {
  const read = createOutputReader()
  for (const [chart, order] of Object.entries({ v1: parts, v2: parts.toReversed(), v3: [...parts, ...parts] }))
    t.strictSame(shown(await read(chart, order.join(''))), shown(await readOutput(chart, order.join(''))), chart)
  const [first, second] = await read('v1', parts[1].repeat(2))
  t.equal(first.object.data, second.object.data, 'parsed once')
  t.not(first.object, second.object)
})

t.test('an error names its place in the whole output', async (t) => {
  for (const broken of ['a: [\n', 'kind: ConfigMap\n']) {
    const output = parts.join('') + from('templates/broken', broken)
    const { message } = await readOutput('v1', output).catch((error) => error)
    await t.rejects(createOutputReader()('v1', output), { code: 'InvalidManifest', message })
  }
})

t.test('the limit on aliases counts all documents together', async (t) => {
  const part = from('templates/large', `${object('large')}text: &text ${'x'.repeat(100_000)}\ncopies: [${'*text, '.repeat(30)}]\n`)
  const read = createOutputReader()
  t.equal((await read('v1', part)).length, 1)
  await t.rejects(read('v1', part.repeat(4)), { code: 'InvalidManifest', message: /alias/ })
})
