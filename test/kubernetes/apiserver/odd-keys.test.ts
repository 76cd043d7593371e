/** Keys that Object.prototype also has must behave like any other key. Each run is compared with the same run under ordinary names. */
import { deepStrictEqual } from 'node:assert'
import fc from 'fast-check'
import t from 'tap'
import { define, objectOf, widget } from '../../support/definitions.js'
import { createResourceHarness, patchHeaders } from '../../support/resource-harness.js'

t.setTimeout(120_000)
const seed = Number(process.env['TROUPE_SEED'] ?? 1)
const oddKeys = ['constructor', 'toString', 'valueOf', 'hasOwnProperty', 'toJSON', '__proto__']
const harness = await createResourceHarness()
t.teardown(harness.stop)
const text = { type: 'string' }
const spec = objectOf({
  map: { type: 'object', additionalProperties: text },
  any: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
  fixed: objectOf(Object.fromEntries(oddKeys.flatMap((key) => [key, `${key}QQ`]).map((key) => [key, text]))),
})
const { spec: defined } = await define(harness, { schema: objectOf({ spec }) })

const kinds = {
  ConfigMap: { path: '/api/v1/namespaces/default/configmaps', at: '/data', of: (data) => ({ apiVersion: 'v1', kind: 'ConfigMap', data }) },
  'custom resource': {
    path: `/apis/${defined.group}/v1/widgets`,
    at: '/spec/any',
    of: (data) => {
      const any = Object.fromEntries(Object.keys(data).map((key) => [key, { polluted: data }]))
      return widget('', { map: data, fixed: data, any })
    },
  },
}
const step = fc.record({
  type: fc.constantFrom('apply', 'apply', 'merge', 'strategic', 'json', 'put'),
  manager: fc.constantFrom('constructor', '__proto__'),
  force: fc.boolean(),
  entries: fc.array(fc.tuple(fc.constantFrom(...oddKeys), fc.constantFrom('a', 'b', null)), { maxLength: 3 }),
})

let runs = 0
async function run({ path, at, of }, steps, suffix: string) {
  const name = `run-${runs++}`
  const seen: unknown[] = []
  let last = await harness.must(201, 'POST', path, { ...of({ plain: 'x' }), metadata: { name } })
  for (const { type, manager, force, entries } of steps) {
    const given = entries.filter(([, value]) => value || (type !== 'apply' && type !== 'put')).map(([key, value]) => [key + suffix, value])
    const labels = Object.fromEntries(given.filter(([key]) => !key.startsWith('_')))
    const { resourceVersion } = last.metadata
    const object = { ...of(Object.fromEntries(given)), metadata: { name, resourceVersion, labels, annotations: labels } }
    const body = type === 'json' ? given.map(([key, value]) => ({ op: value ? 'add' : 'remove', path: `${at}/${key}`, value })) : object
    const url = `${path}/${name}?fieldManager=${manager}${suffix}${type === 'apply' ? `&force=${force}` : ''}`
    const { code } = await (type === 'put' ? harness.ask('PUT', url, body) : harness.ask('PATCH', url, body, patchHeaders(type)))
    last = await harness.must(200, 'GET', `${path}/${name}`)
    const selected = await harness.must(200, 'GET', `${path}?fieldSelector=metadata.name=${name}&labelSelector=toString${suffix}`)
    seen.push(code, selected.items.length, { ...last, metadata: { ...last.metadata, name: '', uid: '', resourceVersion: '' } })
  }
  return JSON.parse(JSON.stringify(seen).replaceAll('QQ', ''))
}

for (const [name, kind] of Object.entries(kinds))
  t.test(`${name}: writes, field ownership and selectors do not depend on key names (seed ${seed})`, async (t) => {
    const same = async (steps) => deepStrictEqual(await run(kind, steps, ''), await run(kind, steps, 'QQ'))
    const result = await fc.check(fc.asyncProperty(fc.array(step, { minLength: 1, maxLength: 5 }), same), { seed, numRuns: 60 })
    t.notOk(result.failed, result.failed ? `${JSON.stringify(result.counterexample)} ${result.errorInstance}` : 'no counterexample')
    t.notOk('polluted' in {} || 'polluted' in Object, 'prototypes are untouched')
  })
