/** Integers beyond 2^53 are preserved exactly in every encoding and request type. */
import t from 'tap'
import { exactJson, parseExact } from '../../../src/kubernetes/api/codec/exact-json.js'
import { definitionOf, definitionsPath, objectOf } from '../../support/definitions.js'
import { createServerHarness, type ServerHarness } from '../../support/server-harness.js'

const path = '/apis/example.com/v1/widgets'
const max = '9223372036854775807'
const integer = { type: 'integer', format: 'int64' }
const spec = {
  n: { ...integer, minimum: 0 },
  m: integer,
  any: { 'x-kubernetes-preserve-unknown-fields': true },
  set: { type: 'array', items: integer, 'x-kubernetes-list-type': 'set' },
}
const rule = { rule: '!has(self.n) || self.n != 9007199254740995', message: 'not that one' }

async function start(): Promise<ServerHarness> {
  const harness = await createServerHarness()
  const schema = objectOf({ spec: objectOf(spec, { 'x-kubernetes-validations': [rule] }) })
  const additionalPrinterColumns = [{ name: 'N', type: 'integer', jsonPath: '.spec.n' }]
  await send(harness, 'POST', definitionsPath, JSON.stringify(definitionOf({ schema, version: { additionalPrinterColumns } })))
  while ((await harness.request('GET', path)).status !== 200) await new Promise((done) => setImmediate(done))
  return harness
}

async function send(harness: ServerHarness, method: string, to: string, body: string, type = 'application/json'): Promise<string> {
  return (await harness.request(method, to, { body, headers: { 'content-type': type } })).text
}

const widget = (name: string, spec: string): string =>
  `{"apiVersion":"example.com/v1","kind":"Widget","metadata":{"name":"${name}"},"spec":${spec}}`
const specIn = (text: string): string | undefined => /"spec":(\{.*?\})[,}]/.exec(text)?.[1]

t.test('64-bit integers are preserved', async (t) => {
  const harness = await start()
  t.teardown(() => harness.close())
  const given = `{"any":[-9223372036854775808,1.5,18446744073709551615],"m":${max},"n":9007199254740993}`
  const kept = given.replace('18446744073709551615', '18446744073709552000')

  t.equal(specIn(await send(harness, 'POST', path, widget('a', given))), kept, 'a larger integer becomes the nearest double')
  t.equal(specIn((await harness.request('GET', `${path}/a`)).text), kept)
  t.equal(specIn((await harness.request('GET', path)).text), kept)
  const shown = (accept: string) => harness.request('GET', `${path}/a`, { headers: { accept } })
  t.match((await shown('application/yaml')).text, '  - 1.8446744073709552e+19\n  m: 9223372036854775807\n  "n": 9007199254740993\n')
  t.match((await shown('application/json;as=Table;v=v1;g=meta.k8s.io')).text, '"cells":["a",9007199254740993]')
  t.match((await harness.request('GET', `${path}/a?pretty=true`)).text, `"m": ${max},`)

  const merged = await send(harness, 'PATCH', `${path}/a`, '{"spec":{"n":9007199254740997}}', 'application/merge-patch+json')
  t.equal(specIn(merged), kept.replace('740993', '740997'), 'a patch changes only the patched field')
  const operations = '[{"op":"test","path":"/spec/n","value":9007199254740997},{"op":"replace","path":"/spec/n","value":9007199254740999}]'
  t.equal(specIn(await send(harness, 'PATCH', `${path}/a`, operations, 'application/json-patch+json')), kept.replace('740993', '740999'))

  const events = await harness.request('GET', `${path}?watch=1&timeoutSeconds=1&resourceVersion=0`)
  t.equal(specIn(events.text), kept.replace('740993', '740999'), 'a watch event has the exact value')
})

t.test('field ownership, validation and error messages use the exact value', async (t) => {
  const harness = await start()
  t.teardown(() => harness.close())
  const apply = (manager: string, set: string) =>
    send(harness, 'PATCH', `${path}/b?fieldManager=${manager}`, widget('b', `{"set":[${set}]}`), 'application/apply-patch+yaml')
  await apply('x', '9007199254740993,9007199254740995')
  const text = await apply('y', '9007199254740994')
  t.equal(specIn(text), '{"set":[9007199254740993,9007199254740995,9007199254740994]}', 'adjacent integers are distinct')
  t.match(text, '"v:9007199254740993":{}')
  t.match(await send(harness, 'POST', path, widget('c', '{"n":9007199254740995}')), 'not that one')
  t.match(await send(harness, 'POST', path, widget('c', '{"n":9007199254740996}')), '"n":9007199254740996')
  t.match(await send(harness, 'POST', path, widget('d', '{"n":-9007199254740993}')), 'Invalid value: -9007199254740993: ')
})

t.test('built-in kinds preserve 64-bit integers too', async (t) => {
  const harness = await createServerHarness()
  t.teardown(() => harness.close())
  const pods = '/api/v1/namespaces/default/pods'
  const podOf = (grace: string, stay: string) =>
    `{"metadata":{"name":"p"},"spec":{"containers":[{"name":"c","image":"i"}],"nodeName":"n","terminationGracePeriodSeconds":${grace},` +
    `"tolerations":[{"key":"k","operator":"Exists","effect":"NoExecute","tolerationSeconds":${stay}}]}}`
  const numbersIn = (text: string) => /GracePeriodSeconds":(\d+).*?"tolerationSeconds":(-?\d+)/.exec(text)?.slice(1)
  const given = [max, '-9007199254740993']
  t.strictSame(numbersIn(await send(harness, 'POST', pods, podOf(max, '-9007199254740993'))), given)
  const labelled = await send(harness, 'PATCH', `${pods}/p`, '{"metadata":{"labels":{"a":"b"}}}', 'application/merge-patch+json')
  t.strictSame(numbersIn(labelled), given)

  const { body } = await harness.request('GET', `${pods}/p`, { headers: { accept: 'application/vnd.kubernetes.protobuf' } })
  const number = [0x20, ...Array(8).fill(0xff), 0x7f]
  t.ok(Buffer.from(body).includes(Buffer.from(number)), 'field 4 of the spec in protobuf')
  const headers = { 'content-type': 'application/vnd.kubernetes.protobuf' }
  t.strictSame(numbersIn((await harness.request('PUT', `${pods}/p`, { body, headers })).text), given, 'read from protobuf')

  const ending = await send(harness, 'DELETE', `${pods}/p`, '')
  t.match(ending, `"deletionGracePeriodSeconds":${max},`, 'the grace period may be the largest int64')
  t.match(ending, /"deletionTimestamp":"23\d\d-/, 'the deletionTimestamp is capped at 292 years ahead')

  const preset = objectOf({ spec: objectOf({ n: { ...integer, default: 9007199254740992 } }) })
  const definition = JSON.stringify(definitionOf({ schema: preset })).replace('740992', '740993')
  t.match(await send(harness, 'POST', definitionsPath, definition), '"default":9007199254740993', 'a field that holds arbitrary JSON')
})

t.test('without large integers, parseExact and exactJson match JSON.parse and JSON.stringify', async (t) => {
  const value = { a: [1, -0.5, 'x', null, { b: true }], digits: '12345678901234567890', near: 2 ** 53 - 1 }
  t.strictSame(parseExact(JSON.stringify(value)), value)
  t.equal(exactJson(value, 2), JSON.stringify(value, null, 2))
  for (let before = 0; before < 20; before++)
    t.strictSame(parseExact(`${' '.repeat(before)}[1234567890123456789]`), [1234567890123456789n], 'at any offset')
  t.equal(exactJson({ a: 2n ** 62n, b: '\\ud8005' }), '{"a":4611686018427387904,"b":"\\\\ud8005"}')
  t.equal(
    exactJson({ a: 2n ** 62n, b: '\ud8005' }),
    '{"a":4611686018427387904,"b":"\ufffd5"}',
    'a lone surrogate does not turn a string into a number',
  )
  t.throws(() => parseExact('[1234567890123456789'), SyntaxError)
})
