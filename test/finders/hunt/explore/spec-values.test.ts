/**
 * `hunt --explore` normally ignores uids, times and counters, but compares those that the resource's spec has. An effect is a field that
 * changes when the spec is changed. A trace is a field that differs between a resource that was updated to a spec and a resource that was
 * created with it.
 */
import { randomUUID } from 'node:crypto'
import t from 'tap'
import { Hidden } from '../../../../src/faults/verdicts/hidden.js'
import { Comparer } from '../../../../src/finders/hunt/explore/compare.js'
import { createFieldReader } from '../../../../src/finders/hunt/fields.js'

const widget = (spec) => ({ apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'demo' }, spec })
const pathsOf = (differences) => differences.flatMap(({ fields }) => fields.map(({ path }) => path))

for (const [key, a, b, textOf] of [
  ['tenant', '00000000-0000-4000-8000-000000000001', '00000000-0000-4000-8000-000000000002', (value) => `${value} ${randomUUID()}`],
  ['notAfter', '2040-01-02T03:04:05Z', '2041-01-02T03:04:05+01:00', String],
  ['generation', 7, 8, String],
])
  t.test(`a copy of spec.${key} in a ConfigMap is compared`, async (t) => {
    const snapshot = (wanted, applied) => {
      const data = { [key]: textOf(applied), session: randomUUID() }
      return { objects: [widget({ [key]: wanted }), { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'app' }, data }] }
    }
    const comparer = new Comparer(createFieldReader([]), widget({ [key]: a }), [snapshot(a, a), snapshot(a, a)])
    const effectsOf = (applied) => pathsOf(comparer.effects([snapshot(a, a)], snapshot(b, applied), { path: ['spec', key], value: b }))
    t.strictSame([effectsOf(b), effectsOf(a)], [[`data.${key}`], []], 'a copy is an effect')
    const tracesOf = (applied) => pathsOf(comparer.traces([snapshot(b, b)], snapshot(b, applied), snapshot(a, a), new Hidden()))
    t.strictSame([tracesOf(a), tracesOf(b)], [[`data.${key}`], []], 'a stale copy is a trace')
  })

t.test('a uid that the operator itself generates into the spec is not compared', async (t) => {
  const snapshot = (id = randomUUID()) => ({
    objects: [widget({ id }), { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'app' }, data: { id } }],
  })
  const comparer = new Comparer(createFieldReader([]), widget({}), [snapshot(), snapshot()])
  t.strictSame(comparer.traces([snapshot()], snapshot(), snapshot(), new Hidden()), [])
})

for (const [kind, encode] of [
  ['ConfigMap', String],
  ['Secret', btoa],
])
  t.test(`a stale setting beside a random token in a ${kind} is found`, async (t) => {
    const snapshot = (size, applied = size) => {
      const data = { conf: encode(`size=${applied}\ntoken=x${randomUUID().replaceAll('-', '')}\n`) }
      return { objects: [widget({ size }), { apiVersion: 'v1', kind, metadata: { name: 'app' }, data }] }
    }
    const comparer = new Comparer(createFieldReader([]), widget({ size: 3 }), [snapshot(3), snapshot(3)])
    // The arguments are the states after creations with the new spec, the state after the update, and the state before it.
    const tracesOf = (created, reached, origin) => pathsOf(comparer.traces(created, reached, origin, new Hidden()))
    t.strictSame(
      [snapshot(3), snapshot(4)].map((one) => comparer.changesVaryingValue(one)),
      [false, true],
    )
    t.strictSame(tracesOf([snapshot(4), snapshot(4)], snapshot(4, 3), snapshot(3)), ['data.conf'], 'the update is not applied')
    t.strictSame(tracesOf([snapshot(4), snapshot(4)], snapshot(4), snapshot(3)), [], 'the update is applied')
    t.strictSame(tracesOf([snapshot(3)], snapshot(3, 4), snapshot(4)), ['data.conf'], 'the baseline runs serve as a second creation')
    t.strictSame(tracesOf([snapshot(4)], snapshot(4), snapshot(3)), [], 'baseline runs with another setting are not used')
  })
