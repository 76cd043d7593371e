/**
 * Outside resources are those that an operator manages outside the cluster, such as buckets. Hunt reads them from the output of the
 * `--check` command. It compares them by content, not by their generated ids, and a finding names the resource that is wrong.
 */
import t from 'tap'
import { createRandom } from '../../../src/base/random.js'
import { objectsOfCheck } from '../../../src/finders/hunt/check-output.js'
import { createFieldReader } from '../../../src/finders/hunt/fields.js'
import { worstOf } from '../../../src/finders/hunt/harm.js'
import { judge } from '../../../src/finders/hunt/judgement.js'
import { Oracle } from '../../../src/finders/hunt/oracle.js'
import { headline } from '../../../src/finders/hunt/report/differences.js'
import { findingId, releasedId, symptomOfKey } from '../../../src/finders/hunt/search/finding-id.js'
import { Findings } from '../../../src/finders/hunt/search/findings.js'
import { keyOf } from '../../../src/finders/hunt/symptoms.js'

const random = createRandom('outside')
const hex = (bytes) => Buffer.from(random.bytes(bytes)).toString('hex')
const shuffled = (items) =>
  items
    .map((item) => [hex(2), item])
    .sort(([a], [b]) => a.localeCompare(b))
    .map(([, item]) => item)

/** Styles of id that a service may use. Each function returns the id of the nth resource of a run. */
const idStyles = {
  random: () => `b-${hex(4)}`,
  uuid: () => [4, 2, 2, 2, 6].map(hex).join('-'),
  counted: (n) => `b-${n}`,
  number: (n) => n,
}
const byId = (all) => Object.fromEntries(all.map(({ id, ...rest }) => [id, rest]))
const json = (value) => JSON.stringify(value, undefined, 1).split('\n')
const tagsOf = ({ name, color }) => shuffled(Object.entries({ Name: name, color }).map(([Key, Value]) => ({ Key, Value })))
const formats = {
  array: json,
  lists: (all) => json({ buckets: all, roles: [{ name: 'admin' }] }),
  deep: (all) => json({ account: { regions: [{ name: 'north', buckets: all }] } }),
  aws: (all) => json({ Vpcs: all.map((one) => ({ OwnerId: '123456789012', VpcId: one.id, Tags: tagsOf(one) })) }),
  map: (all) => json(byId(all)),
  'map in a map': (all) => json({ buckets: byId(all) }),
  'JSON lines': (all) => ['{"name":"admin"}', ...all.map((one) => JSON.stringify(one))],
  text: (all) => all.map(({ id, name, color }) => `${id} ${name} ${color}`),
}

const widget = (name, status) => ({ apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name, uid: hex(8) }, status })
const stateOf = (objects, lines, exit = 'exited with code 0') => ({ objects: [...objects, ...objectsOfCheck(exit, lines)], deleted: [] })
const recording = { changes: [], events: [], writes: [], requests: [] }

/**
 * Compares `state` with the last state of three runs without faults, which `runOf(i)` returns. Each of the resulting `keys` is a symptom in
 * the form "object: what is wrong".
 */
function judged(runOf, state, ignore = []) {
  const read = createFieldReader(ignore)
  const runs = [0, 1, 2].map(runOf)
  const { differences, symptoms } = judge(recording, read, new Oracle(runs, read), { stage: runs[0].length - 1, state })
  return { symptoms, headlines: differences.map(headline), keys: symptoms.map(keyOf), harm: worstOf(symptoms) }
}

for (const [format, print] of Object.entries(formats))
  for (const [style, idOf] of Object.entries(idStyles))
    t.test(`leaked, missing and wrong resources are found in the format "${format}" with ${style} ids`, async (t) => {
      const bucket = (n, name, color = 'red') => ({ id: idOf(n), name, color })
      const state = (all, [a, b] = all) => stateOf([widget('one', { id: a.id }), widget('two', { id: b.id })], print(shuffled(all)))
      const run = () => [stateOf([], print([])), state([bucket(1, 'one'), bucket(2, 'two')])]
      const [one, two, third] = [bucket(1, 'one'), bucket(2, 'two'), bucket(3, 'one')]
      t.same(judged(run, state([one, two])).keys, [], 'another order')
      t.same(judged(run, state([third, two])).keys, [], 'created again')
      t.same(judged(run, state([bucket(2, 'one'), bucket(1, 'two')])).keys, [], 'created in another order')

      const expect = (found, pattern, type, harm) => {
        t.match(found.headlines, [pattern])
        t.match(found.keys, [new RegExp(`^Outside [A-Za-z.]+: ${type}$`)])
        t.same([found.keys.length, found.harm], [1, harm])
      }
      expect(judged(run, state([third, two, one])), RegExp(`"${one.id} .* exists twice.*"${third.id} `), 'extra', 'leak')
      const old = bucket(3, 'old', 'blue')
      expect(judged(run, state([one, two, old])), RegExp(`"${old.id} .*old.* leaked`), 'extra', 'leak')
      const stale = state([one, { ...two, color: 'blue' }])
      expect(judged(run, stale), RegExp(`"${two.id} .* is wrong: (.*color|column 3)`), '(.*color|column 3)', 'misconfiguration')
      t.match(judged(run, state([one], [one, two])), { headlines: { 0: /two.* is missing/ }, harm: 'data-loss' })
      t.same(judged(run, state([third, two], [one, two])).keys, ['Widget one: status.id'], 'the status names a deleted resource')
    })

t.test('a reference to another resource is compared by its target, not by the id', async (t) => {
  const state = (a, b, [ofA, ofB] = [a, b]) =>
    stateOf(
      [],
      json({
        Vpcs: [
          { VpcId: a, Cidr: 'a', Arn: `arn:vpc/${a}` },
          { VpcId: b, Cidr: 'b', Arn: `arn:vpc/${b}` },
        ],
        Subnets: [
          { SubnetId: 1, VpcId: ofA, Zone: 'x', Size: 1 },
          { SubnetId: 2, VpcId: ofB, Zone: 'y', Size: 1 },
        ],
      }),
    )
  for (const id of [(n) => n, (n) => `vpc-${n}`]) {
    const run = () => [state(id(1), id(2))]
    t.same(judged(run, state(id(3), id(1))).keys, [])
    t.same(judged(run, state(id(3), id(2), [id(1), id(2)])).keys, ['Outside Subnets: VpcId'])
    t.same(judged(run, state(id(1), id(2), [id(2), id(2)])).keys, ['Outside Subnets: VpcId'])
  }
})

t.test('a name that ends in a number is not treated as an id if it comes from the workload', async (t) => {
  const state = (...lines) => stateOf([widget('demo', {})], lines)
  t.same(judged(() => [stateOf([], []), state('demo-2')], state('demo-1')).headlines, [
    'Outside resource "demo-1" leaked',
    'Outside resource "demo-2" is missing',
  ])
})

t.test('a count, port or version is compared, and not treated as an id', async (t) => {
  const prints = [
    ...['#', '# buckets', 'size=#', 'v#', 'schema-#', 'demo v#', 'demo tier-#'],
    ...['[#]', '{"total":#}', '{"ports":{"8#":{"open":true}}}', '[{"name":"a","imageId":"ami-#"}]'],
  ]
  for (const print of prints) {
    const state = (n) => stateOf([widget('demo', { replicas: 1 })], [print.replace('#', n)])
    t.not(judged(() => [state(1)], state(2)).keys.length, 0, print.replace('#', 'N'))
  }
})

t.test('a sequential id that no object records may differ', async (t) => {
  for (const print of ['b-# demo', 'demo id=#', '[{"id":#,"name":"demo"}]', '{"b-#":{"name":"demo"}}', '{"Vpcs":[{"VpcId":"vpc-#"}]}']) {
    const state = (n) => stateOf([], [print.replace('#', n)])
    t.same(judged(() => [state(1)], state(2)).keys, [], print.replace('#', 'N'))
  }
})

t.test('the id of a deleted resource may stay in a status', async (t) => {
  const state = (id, all) => stateOf([widget('demo', { id })], json(all))
  const run = () => [state('b-1', [{ id: 'b-1' }]), state('b-1', [])]
  t.same(judged(run, state('b-2', [])).keys, [])
  t.same(judged(run, state('b-2', [{ id: 'b-1' }])).headlines, ['Outside resource "b-1" leaked'])
})

t.test('ids are not compared without output from --check, and the message of a failed check is not a resource', async (t) => {
  const run = () => [stateOf([widget('demo', { id: 'b-1' })], ['b-1'])]
  t.same(judged(run, { objects: [widget('demo', { id: 'b-2' })], deleted: [] }).keys, [])
  t.same(judged(run, { objects: [widget('demo', {})], deleted: [] }).keys, ['Widget demo: status.id'])
  t.same(judged(run, stateOf([widget('demo', { id: 'b-1' })], ['no luck'], 'exited with code 1')).keys, ['Check command: exit'])
})

t.test('an id in a Secret is not compared without output from --check', async (t) => {
  const secret = (id, access) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'key' },
    data: { id: btoa(id), access: btoa(access) },
  })
  const run = () => {
    const id = idStyles.random()
    return [stateOf([secret(id, 'read')], json([{ id, name: 'key' }]))]
  }
  const waiting = (access) => judged(run, { objects: [secret(idStyles.random(), access)], deleted: [] }).keys
  t.strictSame([waiting('read'), waiting('write')], [[], ['Secret key: data.access']])
})

t.test('a key whose value is a list counts as a resource if the key appears or disappears during the run', async (t) => {
  const headlinesOf = (stages, output) => {
    const run = () => stages.map((one) => stateOf([], json(one)))
    return judged(run, stateOf([], json(output))).headlines
  }
  for (const value of [[], null, ['a']]) t.match(headlinesOf([{}, { demo: value }, {}], { demo: [] }), [/"demo".* leaked/])
  t.match(headlinesOf([{}, { demo: [] }], {}), [/"demo".* is missing/])
  t.strictSame(headlinesOf([{}, { demo: ['a'] }], { demo: [] }), ['Outside resource "a" in demo is missing'])
  t.strictSame(headlinesOf([{}, { demo: ['a'] }], {}), ['Outside resource "a" in demo is missing'])
  t.strictSame(headlinesOf([{}, { demo: ['a'] }, {}], { demo: ['a'] }), ['Outside resource "a" in demo leaked'])
  t.strictSame(headlinesOf([{ roles: null }, { roles: ['a'] }, { roles: null }], { roles: [] }), [])
})

t.test('--ignore takes the paths of the output', async (t) => {
  const state = (...all) => stateOf([], json({ buckets: all }))
  const run = () => [state({ name: 'a', reads: 1, size: 1 })]
  t.same(judged(run, state({ name: 'a', reads: 2, size: 2 }), ['Check:output.buckets.*.reads']).keys, ['Outside buckets: size'])
  t.same(judged(run, state(), ['Check']).keys, [])
  t.same(judged(() => [stateOf([], ['a'])], stateOf([], ['b', 'c']), ['Check:output']).keys, ['Check command: count'])
})

t.test('an entry with the id from an earlier release accepts the finding', async (t) => {
  const plan = { kind: 'HuntPlan', description: '', point: { fault: 'restart', change: 1 } }
  const { symptoms } = judged(() => [stateOf([], ['a'])], stateOf([], ['a', 'b']))
  const former = ['Check command: count', 'Check command: output.1'].map(symptomOfKey)
  for (const id of [releasedId(plan, former), findingId(plan, former)]) {
    const findings = new Findings([], { accepted: [{ id, reason: 'known' }], failOn: 'leak', varies: () => false })
    t.ok(findings.tolerates(plan, symptoms))
    t.notOk(findings.tolerates(plan, judged(() => [stateOf([], ['a'])], stateOf([], ['b'])).symptoms))
  }
})

t.test('a changed order of rules is reported, unless it is ignored or also varies without faults', async (t) => {
  const rule = (action, cidr) => ({ action, cidr })
  const [allow, deny, log] = [rule('allow', '10.0.0.0/8'), rule('deny', '0.0.0.0/0'), rule('log', '::/0')]
  const shapes = {
    'output.<order>': (all) => all,
    'output.entries.<order>': (all) => ({ entries: all }),
    'output.NATRules.<order>': (all) => ({ NATRules: all.map((one) => ({ id: `r-${hex(4)}`, name: one.action, ...one })) }),
    'output.firewalls.ingress.<order>': (all) => ({
      firewalls: shuffled([
        { name: 'a', ingress: all },
        { name: 'b', ingress: [deny, allow] },
      ]),
    }),
    'output.zones.servers.<order>': (all) => ({ zones: [{ name: 'a', servers: all.map(({ action }) => action) }] }),
  }
  for (const [path, shape] of Object.entries(shapes)) {
    const state = (all) => stateOf([], json(shape(all)))
    const run = () => [state([log, allow, deny])]
    const key = `Check command: ${path}`
    t.match(judged(run, state([log, deny, allow])), { keys: { 0: key, length: 1 }, harm: 'misconfiguration' }, path)
    t.same(judged(run, state([log, allow, deny])).keys, [], 'the same order')
    t.same(judged(run, state([log, deny, allow]), [`Check:${path}`]).keys, [], 'ignored')
    t.notOk(judged(run, state([log, deny])).keys.includes(key), 'a missing item changes no order')
    const varying = (n) => [state(n === 0 ? [log, allow, deny] : [allow, log, deny])]
    t.same(judged(varying, state([deny, allow, log])).keys, [], 'an order that varies without faults')
  }
})

t.test('resources with their own id or name, and lines of text, may come in any order', async (t) => {
  const prints = [
    (names) => json(names.map((name) => ({ name }))),
    (names) => json({ blockchains: names.map((color) => ({ id: hex(4), color })) }),
    (names) => names,
    (names) => names.map((name) => `${hex(1)} ${name}`),
  ]
  for (const print of prints) t.same(judged(() => [stateOf([], print(['one', 'two']))], stateOf([], print(['two', 'one']))).keys, [])
})
