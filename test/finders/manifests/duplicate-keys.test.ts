/** The rule `duplicate-key`. */
import t from 'tap'
import { createOutputReader } from '../../../src/finders/manifests/helm/drivers/templates.js'
import { findDuplicateKeys } from '../../../src/finders/manifests/input/duplicate-keys.js'
import { workload } from './objects.js'
import { rehearse } from './rehearse.js'

const web = JSON.stringify(workload('web'))
const settings = (body, name = 'settings') => `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ${name}}\n${body}\n`
const placesOf = ({ findings }) => findings.map(({ rule, object, field, location }) => `${rule} ${object.name} ${field} ${location.line}`)

t.test('each duplicate key is a finding at its later line', async (t) => {
  const documents = [
    settings('data:\n  password: hunter1\n  password: hunter2'),
    settings('data:\n  a: same\n  a: same', 'equal'),
    `${settings('data: {a: b}', 'lost')}${settings('data: {c: d}', 'kept')}`,
    'apiVersion: v1\nkind: List\nitems:\n- {apiVersion: v1, kind: ConfigMap, metadata: {name: one}}\n- {apiVersion: v1, kind: ConfigMap, metadata: {name: x, name: two}}\n',
    settings('data:\n  <<: {a: default}\n  a: overridden', 'merged'),
    web.replace('"image":', '"image":"old","image":'),
  ]
  const result = await rehearse(documents.join('---\n'), { steps: ['validate'] })
  t.equal(result.outcome, 'failed')
  t.same(placesOf(result).sort(), [
    'duplicate-key equal data.a 13',
    'duplicate-key kept kind 20',
    'duplicate-key settings data.password 6',
    'duplicate-key two metadata.name 28',
    'duplicate-key web spec.template.spec.containers[0].image 37',
  ])
  t.match(result.findings.find(({ object }) => object.name === 'kept').remedy, '"---"')
  t.notMatch(JSON.stringify(result), 'hunter')
})

t.test('a duplicate key in JSON fails the check, unless the upgrade removes it', async (t) => {
  const twice = web.replace('"spec":{', '"spec":{"paused":true,"paused":false,')
  t.same(placesOf(await rehearse(twice, { steps: ['validate'] })), ['duplicate-key web spec.paused 1'])
  t.equal((await rehearse(twice, { upgradeTo: web, steps: ['validate'] })).outcome, 'passed')
})

t.test("equal values in a chart are a note, except in Flux's applications", async (t) => {
  const output = `---\n# Source: shop/templates/a.yaml\n${settings('data:\n  a: same\n  a: same\n  b: one\n  b: other')}`
  const entries = (await createOutputReader()('shop', output)).map((manifest) => ({ object: manifest.object, manifest }))
  const notesOf = (deployer) => Object.fromEntries(findDuplicateKeys(entries, deployer).map(({ field, isNote }) => [field.at(-1), isNote]))
  t.strictSame(notesOf(undefined), { a: true, b: false })
  t.strictSame(notesOf('flux'), { a: false, b: false })
})
