/** The lines that parseManifestText() finds. */
import t from 'tap'
import { type FieldPath, parseManifestText } from '../../../src/kubernetes/client/manifest-text.js'

const pod = (name: string, kind = 'Pod'): string =>
  `apiVersion: v1\nkind: ${kind}\nmetadata: {name: ${name}}\nspec:\n  containers:\n  - name: a\n  - name: b\n    image: b\n`
const image = ['spec', 'containers', 1, 'image']
const linesOf = (text: string, field: FieldPath) => parseManifestText(text, 'f').map((one) => one.locate(field).line)

t.test('YAML', async (t) => {
  const text = `# é😀\n${pod('a')}---\n# empty\n---\n${pod('b')}...\n%YAML 1.1\n---\n${pod('c')}`
  for (const form of [text, text.trimEnd(), `\ufeff${text}`, text.replaceAll('\n', '\r\n'), text.replaceAll('\n', '\r')]) {
    t.same(linesOf(form, image), [9, 20, 31])
    t.same(linesOf(form, []), [2, 13, 24])
    t.same(linesOf(form, ['spec', 'absent', 'containers']), [5, 16, 27], 'the nearest parent')
  }
  t.same(linesOf(pod('a').replace(/^/gm, '  '), image), [8], 'indented')
  t.same(linesOf(`${pod('a')}    image: c\n`, image), [9], 'the last of two keys wins')
})

t.test('a List with anchors and merge keys', async (t) => {
  const text = `apiVersion: v1
kind: PodList
items:
- metadata: {name: a}
  spec: &a
    nodeName: a
- metadata: {name: b}
  spec: &b
    <<: *a
    nodeName: b
- metadata: {name: c}
  spec: *b
- metadata: {name: d}
  spec: {<<: [*a, *b]}`
  t.same(linesOf(text, ['spec', 'nodeName']), [6, 10, 10, 6])
  t.same(linesOf(text, ['spec']), [5, 8, 12, 14])
  t.same(linesOf(text, []), [4, 7, 11, 13])
})

t.test('JSON', async (t) => {
  const object = { 'a"{': '[\\', n: [1, null], ...parseManifestText(pod('a'), 'f')[0].object }
  const json = (value: unknown): string => JSON.stringify(value, null, '\t')
  const list = json({ apiVersion: 'v1', kind: 'List', items: [object, object] })
  for (const text of [list, list.replaceAll('\n', '\r\n'), json([object, object]), `${json(object)}\nnull\n${json(object)}`])
    t.same(
      linesOf(text, image),
      text.split('\n').flatMap((line, i) => (line.includes('"image"') ? i + 1 : [])),
    )
})

t.test("Helm's comments", async (t) => {
  const crd = pod('a', 'CustomResourceDefinition')
  const text = [
    '',
    `# Source: c/crds/all.yaml\n${crd}`,
    crd,
    `# Source: c/templates/a.yaml\n${pod('a')}`,
    pod('b'),
    `# Source: https://example.com/templates/a\n${pod('c')}`,
  ].join('---\n')
  const located = parseManifestText(text, 'f').map((one) => one.locate(image))
  t.same(
    located.map(({ file }) => file),
    ['c/crds/all.yaml', 'c/crds/all.yaml', 'c/templates/a.yaml', 'f', 'f'],
  )
  t.same(located[2], { file: 'c/templates/a.yaml', line: 29, renderedBy: 'helm' })
  t.same(parseManifestText(text, 'f', { isSaved: true })[2].locate(image), { file: 'f', line: 29 })
})

t.test('errors name the file', async (t) => {
  t.throws(() => parseManifestText('a: [', 'f'), { code: 'InvalidManifest', message: /"f": yaml: line/ })
  t.throws(() => parseManifestText(`${pod('a')}---\nkind: Pod`, 'f'), { message: /document 2 of "f": apiVersion is missing/ })
})
