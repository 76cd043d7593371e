/**
 * Hunt compares a run with a fault against several runs without faults, and masks (leaves out of the comparison) the generated parts of
 * values. A value is masked because it differs between the runs without faults, and never only because it looks like a uid, time or
 * counter.
 */
import t from 'tap'
import { createRandom } from '../../../src/base/random.js'
import { Hidden } from '../../../src/faults/verdicts/hidden.js'
import { objectsOfCheck } from '../../../src/finders/hunt/check-output.js'
import { createFieldReader } from '../../../src/finders/hunt/fields.js'
import { judge } from '../../../src/finders/hunt/judgement.js'
import { Oracle } from '../../../src/finders/hunt/oracle.js'
import { diffLines, firstDiffLines } from '../../../src/finders/hunt/report/differences.js'
import { findingId, symptomOfKey } from '../../../src/finders/hunt/search/finding-id.js'
import { Findings } from '../../../src/finders/hunt/search/findings.js'

const rounds = Number(process.env.TROUPE_MASK_ROUNDS ?? 20)
const random = createRandom('masks')
const bytes = (count) => Buffer.from(random.bytes(count))
const below = (limit) => bytes(4).readUInt32BE() % limit
const drawn = (alphabet, length) => Array.from({ length }, () => alphabet[below(alphabet.length)]).join('')
const uuid = () => [4, 2, 2, 2, 6].map((count) => bytes(count).toString('hex')).join('-')
const iso = (ms) => new Date(ms).toISOString().replace('.000', '')
const [minute, hour, day] = [60_000, 3_600_000, 86_400_000]
const start = Date.parse('2027-01-31T23:58:10Z')

const widget = (spec, now, generation = 2) => ({
  apiVersion: 'example.com/v1',
  kind: 'Widget',
  metadata: { name: 'demo', uid: uuid(), generation, creationTimestamp: iso(now) },
  spec,
})
const owned = (kind, rest, name = 'app') => ({ apiVersion: 'v1', kind, metadata: { name, ownerReferences: [{ kind: 'Widget' }] }, ...rest })
const encoded = (data) => Object.fromEntries(Object.entries(data).map(([key, value]) => [key, btoa(value)]))
/** Where an operator can put the same data. */
const places = {
  ConfigMap: (data) => [owned('ConfigMap', { data })],
  outside: (data) => objectsOfCheck('exited with code 0', [JSON.stringify([{ name: 'app', data }])]),
  Secret: (data) => [owned('Secret', { data: encoded(data) })],
}
const stateOf = (data, { spec = {}, now = start, generation = 2, place = places.ConfigMap } = {}) => ({
  objects: [widget(spec, now, generation), ...place(data)],
  deleted: [],
})

/** Returns the differences between `state` and the last state of three runs without faults. `runOf(i)` returns the states of run i. */
function compare(runOf, state, hidden?) {
  const runs = [0, 1, 2].map(runOf)
  return new Oracle(runs, createFieldReader([])).compare(runs[0].length - 1, state, hidden)
}
/** Like compare(), but returns only the paths of the fields that differ. */
const pathsOf = (...args) => compare(...args).flatMap(({ fields }) => fields.map(({ path }) => path).filter((path) => path[0] !== '<'))

/**
 * Generators of settings that look like generated values: uids, times, generations and resource versions. Each key is the setting's name.
 */
const settings = {
  tenant: uuid,
  url: () => `https://login.example.com/${uuid().toUpperCase()}/v2`,
  notAfter: () => iso(start + below(600) * 1000),
  window: () => `from ${iso(start + below(1e6)).replace('Z', '+02:00')} on`,
  generation: () => String(1 + below(4)),
  observedGeneration: () => String(1 + below(4)),
  resourceVersion: () => String(below(1000)),
  sourceResourceVersion: () => `v${below(1000)}`,
  selector: () => `{"resourceVersion": "${below(1000)}"}`,
}

t.test('a stale value that the workload wrote is found, whatever its shape [filter: generated-value]', async (t) => {
  for (const name of ['ConfigMap', 'outside'])
    for (const [key, generate] of Object.entries(settings)) {
      const missed = []
      for (let round = 0; round < rounds; round++) {
        const [old, wanted] = [generate(), generate()]
        const state = (value, spec = value) => stateOf({ [key]: value }, { spec: { [key]: spec }, place: places[name], generation: 9 })
        const paths = (value) => pathsOf(() => [state(old), state(wanted)], state(value, wanted)).join()
        if (paths(wanted) !== '' || (old !== wanted && paths(old) !== `data.${key}`)) missed.push([old, wanted])
      }
      t.same(missed, [], `${key} in ${name}`)
    }
})

const letters = 'abcdefghijklmnopqrstuvwxyz'
const pem = () =>
  `-----BEGIN KEY-----\n${btoa('same').repeat(8)}\n${bytes(40 + below(30))
    .toString('base64')
    .replace(/.{64}/, '$&\n')}\n-----END KEY-----`
/** Generators of values that differ in every run. */
const tokens = {
  uuid,
  hex: () => bytes(8).toString('hex'),
  suffix: () => drawn(`${letters}2456789`, 5),
  'with a common start': () => `AKIA${drawn('AB', 30)}`,
  base64: () => bytes(16 + below(20)).toString('base64'),
  base64url: () => bytes(24).toString('base64url'),
  password: () => drawn(`${letters}0123456789!#$%&*()-_=+;,.`, 24),
  number: () => String(below(1e9)),
  pem,
  jwt: (now) => `eyJhbGc.${Buffer.from(String(now)).toString('base64url')}.${bytes(16).toString('base64url')}`,
  time: (now) => iso(now + below(1000)),
  duration: (now) => `${now === start ? 0 : 2}.${below(1e6)}s`,
  address: (now) => `10.244.${now === start ? 1 : 2}.${below(250)}:${below(60_000)}`,
}
/** Formats of the current time. The runs without faults agree on the resulting text, but a later run does not. */
const clocks = {
  second: iso,
  minute: (now) => iso(now - (now % minute)),
  day: (now) => iso(now - (now % day)),
  expiry: (now) => iso(now + 90 * day),
  'day of expiry': (now) => iso(now - (now % day) + 90 * day),
}
const otherClocks = {
  date: (now) => iso(now).slice(0, 10),
  http: (now) => new Date(now).toUTCString(),
  epoch: (now) => String(now / 1000),
  compact: (now) => iso(now).replace(/[-:]/g, ''),
}
const layouts = {
  lines: (token, size) => `token: ${token}\nsize: ${size}\n`,
  'token last': (token, size) => `size = ${size}\ntoken = ${token}`,
  'two tokens': (token, size) => `a=${token}\nb=${size}\nc=${token}`,
  json: (token, size) => JSON.stringify({ token, size }),
  url: (token, size) => `db://app:${token}@host/shop?pool=${size}`,
}

t.test('only the generated part of a value is masked [filter: varying-value]', async (t) => {
  for (const [name, token] of Object.entries(tokens)) {
    const wrong = []
    for (const [layout, print] of Object.entries(layouts))
      for (let round = 0; round < rounds; round++) {
        const place = Object.values(places)[round % 3]
        const state = (size, now = start) => stateOf({ config: print(token(now), size) }, { now, place })
        const runs = [0, 1, 2].map(() => [state(1)])
        const [right, stale] = [1, 10].map((size) => state(size, start + 3 * hour))
        if (pathsOf((i) => runs[i], right).length > 0)
          wrong.push(['false finding', layout, ...[...runs.flat(), right].map((one) => one.objects[1])])
        if (pathsOf((i) => runs[i], stale).join() !== 'data.config')
          wrong.push(['missed', layout, ...runs.flat().map((one) => one.objects[1])])
      }
    t.same(
      wrong.map((one) => JSON.stringify(one, (key, value) => (key === 'metadata' ? undefined : value))),
      [],
      name,
    )
  }
})

t.test('a time on which the runs agree by chance is no finding', async (t) => {
  const found = (print, now) => pathsOf(() => [stateOf({ at: print(start) })], stateOf({ at: print(now) }, { now }))
  for (const now of [start + 1000, start + 2 * minute, start + 7 * hour, start + 40 * day, start - 5 * minute]) {
    for (const [name, clock] of Object.entries(clocks)) t.same(found(clock, now), [], name)
    for (const [name, clock] of Object.entries({ ...clocks, ...otherClocks }))
      t.same(
        found((at) => `# made ${clock(at)}\nkey: ${tokens.hex()}`, now),
        [],
        `${name} beside a token`,
      )
  }
  const stamped = (now) => stateOf({ at: iso(now) }, { spec: { at: iso(now) }, now })
  t.same(
    pathsOf(() => [stamped(start)], stamped(start + minute)),
    [],
    'a workload that writes the present time',
  )
})

t.test('a value that is equal in all runs without faults is compared, although the workload did not write it', async (t) => {
  for (const [expected, actual] of [
    [uuid(), uuid()],
    ['2040-01-01T00:00:00Z', '2030-01-01T00:00:00Z'],
  ])
    t.same(compare(() => [stateOf({ key: expected })], stateOf({ key: actual }))[0].fields, [
      { path: 'data.key', expected: `"${expected}"`, actual: `"${actual}"` },
    ])
  const onCluster = (uid) => {
    const { objects } = stateOf({ cluster: uid })
    return { objects: [...objects, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'a', uid } }], deleted: [] }
  }
  const uid = uuid()
  t.same(
    pathsOf(() => [onCluster(uid)], onCluster(uuid())),
    [],
    'the uid of an object that all runs without faults shared is not compared',
  )
})

t.test('a counter that a fault moves is no finding, even if a setting has the same number', async (t) => {
  const state = (n, spec) => stateOf({ generation: String(n), resourceVersion: String(100 * n) }, { spec, generation: n })
  for (const key of ['replicas', 'generation'])
    for (const n of [1, 3])
      t.same(
        pathsOf(() => [state(1, { [key]: 1 }), state(2, { [key]: 2 })], state(n, { [key]: 2 })),
        [],
      )
  const copying = (data, spec = data) => stateOf(data, { spec })
  const [set, unset] = [{ generation: '2' }, {}]
  t.same(
    pathsOf(() => [copying(set)], copying(unset, set)),
    ['data.generation'],
    'a missing setting',
  )
  t.same(
    pathsOf(() => [copying(set), copying(unset)], copying(set, unset)),
    ['data.generation'],
    'a setting that was not removed',
  )
  t.same(
    pathsOf(() => [copying(set, {})], copying(unset)),
    [],
    'a missing counter',
  )
})

t.test('a node port or address is compared if the workload chose it [filter: assigned-field]', async (t) => {
  const place = ({ nodePort, clusterIP }) => [owned('Service', { spec: { clusterIP, ports: [{ nodePort }] } })]
  const [wanted, other] = [1, 2].map((n) => ({ nodePort: 30_000 + n, clusterIP: `10.96.0.${n}` }))
  const paths = (spec) => pathsOf(() => [stateOf(wanted, { place, spec })], stateOf(other, { place, spec }))
  t.same([paths(wanted), paths({})], [['spec.clusterIP', 'spec.ports.0.nodePort'], []])
})

t.test('only the generated part of a key or name is masked', async (t) => {
  for (const name of ['uuid', 'hex', 'suffix', 'time'])
    for (const place of [places.ConfigMap, places.outside]) {
      const token = () => tokens[name](start)
      const data = (size = '1', more = {}) => ({ [`red-${token()}.size`]: size, [`peer-${token()}`]: token(), ...more })
      const paths = (given) => pathsOf(() => [stateOf(data(), { place })], stateOf(given, { place }))
      t.same(paths(data()), [])
      t.same(paths(data('2')), ['data.red-*.size'])
      t.same(paths(data('1', { old: 'x' })), ['data.old'])
      t.same(paths(data('1', { [`peer-${token()}`]: 'x' })), ['data.peer-*'])
      t.same(paths({ [`blue-${token()}.size`]: '1', [`peer-${token()}`]: token() }), ['data.red-*.size', 'data.blue-*.size'])
    }
  const named = (color) => stateOf({}, { place: () => [owned('ConfigMap', {}, `${color}-${tokens.hex()}`)] })
  t.same(
    ['red', 'blue'].map((color) => pathsOf(() => [named('red')], named(color))),
    [[], ['metadata.name']],
  )
})

t.test('a generated uid is reported if it is regenerated, or if its copies differ', async (t) => {
  const state = (id, copy = id, updates = []) => ({ ...stateOf({ id, url: `db://${copy}` }), updates })
  const types = (given) => compare(() => [state(uuid())], given).map(({ type }) => type)
  const [old, id] = [uuid(), uuid()]
  const [before, after] = [old, id].map((one) => state(one).objects[1])
  t.same([state(id), state(id, old), state(id, id, [{ before, after }])].map(types), [[], ['inconsistent'], ['regenerated']])
})

t.test('lines may come in any order, but none may be added or changed', async (t) => {
  const state = (...lines) => stateOf({ config: [`token=${tokens.hex()}`, ...lines].join('\n') })
  const lines = ['color=red', 'size=small', 'zone=north']
  const turned = (i) => [...lines.slice(i), ...lines.slice(0, i)]
  for (const runOf of [(i) => [state(...turned(i))], () => [state(...lines)]]) {
    t.same(pathsOf(runOf, state(...lines.toReversed())), [])
    t.same(pathsOf(runOf, state(...lines.with(0, 'color=blue'))), ['data.config'])
  }
  t.same(
    pathsOf(() => [state(...lines)], state('old=1', ...lines)),
    ['data.config'],
  )
})

t.test('comma-separated items may come in any order, but none may be added or changed', async (t) => {
  const orders = ['tls=true,debug=false,size=3', 'size=3,tls=true,debug=false', 'debug=false,size=3,tls=true']
  const wrongIn = (flags) => pathsOf((run) => [stateOf({ flags: orders[run] })], stateOf({ flags }))
  t.strictSame(wrongIn('debug=false,tls=true,size=3'), [])
  for (const flags of ['tls=true,debug=false,size=1', 'tls=false,debug=true,size=3', `${orders[0]},old=stale`])
    t.strictSame(wrongIn(flags), ['data.flags'], flags)
})

t.test('the report shows a stale setting at the end of a long file', async (t) => {
  const state = (color) => stateOf({ config: `token=${tokens.hex()}\n${'# a comment\n'.repeat(50)}color=${color}\n` })
  t.match(diffLines(compare(() => [state('red')], state('blue'))[0]), [/^- .*color=red/, /^\+ .*color=blue/])
})

t.test('the report names the wrong fields that it has no room for', async (t) => {
  const [a, b] = [1, 2].map((n) => stateOf({ a: n, b: n, c: n }))
  t.match(firstDiffLines(compare(() => [a], b)[0]).join('\n'), /- data.b: 1\s+\(3 more lines\) Also wrong: data.c$/m)
})

t.test('each mask is counted, and a compared value is not [filter: condition-text]', async (t) => {
  const tenant = uuid()
  const state = (status = 'True') => {
    const { objects } = stateOf({ tenant, id: uuid(), at: iso(start), generation: '2' }, { spec: { tenant } })
    return { objects: objects.with(0, { ...objects[0], status: { conditions: [{ type: 'Ready', status, reason: uuid() }] } }), deleted: [] }
  }
  const hidden = new Hidden()
  t.same(
    pathsOf(() => [state()], state('False'), hidden),
    ['status.conditions.Ready'],
  )
  t.same(Object.fromEntries(hidden.counts().map(({ filter, examples }) => [filter, examples])), {
    'assigned-field': ['uid', 'generation', 'creationTimestamp'].map((key) => `*: metadata.${key}`),
    'condition-text': ['Widget: status.conditions'],
    'generated-value': ['id', 'at', 'generation'].map((key) => `ConfigMap app: data.${key}`),
  })
})

t.test('a finding with more symptoms than an earlier release reported is still accepted under its old id', async (t) => {
  const [read, tenant] = [createFieldReader([]), uuid()]
  const oracle = new Oracle(
    [0, 1].map(() => [stateOf({ tenant, color: 'red' })]),
    read,
  )
  const { symptoms } = judge({ changes: [] }, read, oracle, { stage: 0, state: stateOf({ tenant: uuid(), color: 'blue' }) })
  const plan = { kind: 'HuntPlan', description: '', point: { fault: 'restart', change: 1 } }
  const id = findingId(plan, [symptomOfKey('ConfigMap app: data.color')])
  t.not(findingId(plan, symptoms), id)
  t.ok(new Findings([], { accepted: [{ id, reason: 'known' }], failOn: 'no-effect', varies: () => false }).tolerates(plan, symptoms))
})
