/**
 * Tests server-side apply against a model of field ownership. Three managers apply parts of one object in random order, and the values,
 * owners and conflicts must match the model. It runs for a built-in kind, and for a custom kind with maps and keyed lists.
 */
import fc from 'fast-check'
import t, { type Test } from 'tap'
import { define, objectOf } from '../../support/definitions.js'
import { createResourceHarness, type Loose, patchHeaders, type ResourceHarness } from '../../support/resource-harness.js'

const apply = patchHeaders('apply')
const seed = Number(process.env['TROUPE_SEED'] ?? 1)
const managers = ['one', 'two', 'three'] as const
const fields = ['a', 'b', 'c', 'd'] as const

type Field = (typeof fields)[number]
type Values = Partial<Record<Field, string>>

interface Step {
  readonly manager: (typeof managers)[number]
  readonly values: Values
  readonly force: boolean
}

/** Maps the model's four fields to an object of one kind, and to their paths in conflict errors. */
interface KindAdapter {
  readonly path: string
  readonly write: (values: Values) => object
  readonly read: (object: Loose) => Values
  readonly names: Readonly<Record<Field, string>>
}

const defined = (values: object): Values => JSON.parse(JSON.stringify(values)) as Values

const configMap: KindAdapter = {
  path: '/api/v1/namespaces/default/configmaps/x',
  write: ({ a, ...data }) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'x', ...(a ? { labels: { a } } : {}) },
    // An empty `data` would be an owned field itself.
    ...(Object.keys(defined(data)).length > 0 ? { data } : {}),
  }),
  read: ({ metadata, data }) => defined({ a: metadata.labels?.a, ...data }),
  names: { a: '.metadata.labels.a', b: '.data.b', c: '.data.c', d: '.data.d' },
}

const widget: KindAdapter = {
  path: '/apis/example.com/v1/widgets/x',
  write: ({ a, b, c, d }) => ({
    apiVersion: 'example.com/v1',
    kind: 'Widget',
    metadata: { name: 'x' },
    spec: {
      ...(a ? { a } : {}),
      ...(b ? { map: { b } } : {}),
      ...(c || d ? { list: [...(c ? [{ k: 'c', v: c }] : []), ...(d ? [{ k: 'd', v: d }] : [])] } : {}),
    },
  }),
  read: ({ spec = {} }) => {
    const item = (key: string) => spec.list?.find(({ k }: Loose) => k === key)?.v
    return defined({ a: spec.a, b: spec.map?.b, c: item('c'), d: item('d') })
  },
  names: { a: '.spec.a', b: '.spec.map.b', c: '.spec.list[k="c"].v', d: '.spec.list[k="d"].v' },
}

/** The expected values and their owners. */
class Model {
  readonly values = new Map<Field, string>()
  readonly owners = new Map<Field, Set<string>>()

  /** Returns "owner field" for each field that the step would take from another manager. */
  conflicts({ manager, values }: Step): string[] {
    return fields.flatMap((field) => {
      const value = values[field]
      if (value === undefined || value === this.values.get(field)) return []
      return [...(this.owners.get(field) ?? [])].filter((owner) => owner !== manager).map((owner) => `${owner} ${field}`)
    })
  }

  take({ manager, values }: Step): void {
    for (const field of fields) {
      const value = values[field]
      const owners = this.owners.get(field) ?? new Set<string>()
      this.owners.set(field, owners)
      if (value === undefined) {
        if (owners.delete(manager) && owners.size === 0) this.values.delete(field)
        continue
      }
      if (value !== this.values.get(field)) owners.clear()
      this.values.set(field, value)
      owners.add(manager)
    }
  }
}

const steps = fc.array(
  fc.record({
    manager: fc.constantFrom(...managers),
    values: fc.record({ a: value(), b: value(), c: value(), d: value() }, { requiredKeys: [] }),
    force: fc.boolean(),
  }),
  { minLength: 1, maxLength: 12 },
)

/** A field is removed when its only owner stops applying it, leaving an empty applied container. */
const emptying: Step[] = [
  { manager: 'one', values: { d: '1' }, force: false },
  { manager: 'one', values: {}, force: false },
]

function value(): fc.Arbitrary<string> {
  return fc.constantFrom('1', '2')
}

async function runSteps(t: Test, harness: ResourceHarness, adapter: KindAdapter, run: readonly Step[]): Promise<void> {
  const model = new Model()
  await harness.ask('DELETE', adapter.path)
  for (const step of run) {
    const url = `${adapter.path}?fieldManager=${step.manager}&force=${step.force}`
    const response = await harness.ask('PATCH', url, adapter.write(step.values), apply)
    const conflicts = model.conflicts(step)
    if (conflicts.length > 0 && !step.force) {
      const reported = (response.body.details?.causes ?? []).map(({ field, message }: Loose) => {
        const name = fields.find((one) => adapter.names[one] === field)
        return `${/conflict with "(\w+)"/.exec(message)?.[1]} ${name}`
      })
      if (response.code !== 409 || reported.sort().join() !== conflicts.sort().join())
        throw new Error(`conflicts are ${conflicts.join()}, told was ${response.code} ${response.body.message}`)
      continue
    }
    if (response.code > 201) throw new Error(`${response.code} ${response.body.message}`)
    model.take(step)
    const [found, wanted] = [adapter.read(response.body), Object.fromEntries(model.values)]
    if (!t.same(found, wanted)) throw new Error(`${JSON.stringify(found)} is not ${JSON.stringify(wanted)}`)
    const again = await harness.ask('PATCH', url, adapter.write(step.values), apply)
    if (again.body.metadata.resourceVersion !== response.body.metadata.resourceVersion) throw new Error('the same apply changed something')
  }
}

for (const [name, adapter] of [
  ['a built-in kind', configMap],
  ['a custom kind', widget],
] as const)
  t.test(`for any sequence of applies, ${name} has the values and owners of the model`, async (t) => {
    const harness = await createResourceHarness()
    t.teardown(() => harness.stop())
    const text = { type: 'string' }
    const items = objectOf({ k: text, v: text }, { required: ['k'] })
    const list = { type: 'array', 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['k'], items }
    await define(harness, { spec: { a: text, map: { type: 'object', additionalProperties: text }, list } })
    t.comment(`TROUPE_SEED=${seed}`)
    await fc.assert(
      fc.asyncProperty(steps, (run) => runSteps(t, harness, adapter, run)),
      { seed, numRuns: 25, examples: [[emptying]] },
    )
  })

t.test('an applied empty map has an owner, although a built-in kind does not store it', async (t) => {
  const harness = await createResourceHarness()
  t.teardown(() => harness.stop())
  const empty = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'x' }, data: {} }
  const as = (manager: string) => harness.ask('PATCH', `${configMap.path}?fieldManager=${manager}`, empty, apply)
  t.match(await as('two'), { code: 201, body: { data: undefined } })
  t.match(await as('one'), { code: 409, body: { message: 'Apply failed with 1 conflict: conflict with "two": .data' } })
})
