import t from 'tap'
import { createFieldReader } from '../../src/hunt/fields.js'
import { Oracle } from '../../src/hunt/oracle.js'

const thing = (status, name = 'a', metadata = {}) => ({
  apiVersion: 'example.com/v1',
  kind: 'Thing',
  metadata: { name, ...metadata },
  status,
})
const named = (...names) => names.map((name) => ({ name }))
const conditions = (...pairs) => ({ conditions: pairs.map(([type, status, reason]) => ({ type, status, reason })) })

// Title, the objects of fault-free run i, the objects with a fault, the expected differences, ignore rules.
const cases = [
  ['a changed value', () => [thing({ n: 1 })], [thing({ n: 2 })], ['changed status.n']],
  ['an added field', () => [thing({})], [thing({ n: 0 })], ['changed status.n']],
  ['a value that varies', (i) => [thing({ n: i })], [thing({ n: 9 })], []],
  ['a varying value that is absent', (i) => [thing({ n: i })], [thing({})], ['changed status.n']],
  ['a generated key', (i) => [thing({ [`k${i}`]: 1, n: 1 })], [thing({ k9: 1, n: 2 })], ['changed status.n']],
  ['a generated key above other fields', (i) => [thing({ by: { [`k${i}`]: { n: 1 } } })], [thing({ by: { k9: { n: 1 } } })], []],
  ['a time within text', () => [thing({ at: 'on 2026-01-01T00:00:00Z' })], [thing({ at: 'on 2026-01-01T00:00:07Z' })], []],
  ['a random name', (i) => [thing({}, `x${i}`)], [thing({}, 'x9')], []],
  ['a duplicate with a random name', (i) => [thing({}, `x${i}`)], [thing({}, 'x8'), thing({}, 'x9')], ['extra number of objects']],
  [
    'reordered conditions',
    () => [thing(conditions(['A', 'True', 'New'], ['B', 'False']))],
    [thing(conditions(['B', 'False'], ['A', 'True', 'Old']))],
    [],
  ],
  ['reordered ports', () => [thing({ ports: named('a', 'b') })], [thing({ ports: named('b', 'a') })], []],
  ['a missing port', () => [thing({ ports: named('a', 'b') })], [thing({ ports: named('a') })], ['changed status.ports.1.name']],
  ['a wrong condition', () => [thing(conditions(['A', 'True']))], [thing(conditions(['A', 'False']))], ['changed status.conditions.A']],
  [
    'an outdated status',
    () => [thing({ observedGeneration: 1 }, 'a', { generation: 1 })],
    [thing({ observedGeneration: 1 }, 'a', { generation: 2 })],
    ['changed status.observedGeneration'],
  ],
  ['an ignored field', () => [thing({ n: { a: 1 }, m: 1 })], [thing({ n: { a: 2 }, m: 2 })], ['changed status.m'], ['Thing:status.n']],
  ['an ignored kind', () => [thing({})], [], [], ['Th*']],
]

for (const [title, reference, objects, expected, ignore = []] of cases) {
  const oracle = new Oracle(
    [0, 1, 2].map((i) => [{ objects: reference(i), deleted: [] }]),
    createFieldReader(ignore),
  )
  const found = oracle.compare(0, { objects, deleted: [] }).map(({ type, fields }) => `${type} ${fields.map(({ path }) => path)}`)
  t.same(found, expected, title)
}

const ready = thing({ ready: true })
const oracle = new Oracle([[{ objects: [ready], deleted: [] }]], createFieldReader([]))
t.same(
  oracle.compare(0, { objects: [thing({ ready: false })], deleted: [ready] }).map(({ type }) => type),
  ['recreated', 'changed'],
  'a recreated object that is not ready yet',
)
