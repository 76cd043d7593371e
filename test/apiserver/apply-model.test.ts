/**
 * Server-side apply against a model of who owns what: three managers apply parts of one object in any order, and values,
 * owners and conflicts are exactly what the model says. For a built-in kind and for a custom one with maps and keyed lists.
 */
import fc from 'fast-check'
import t, { type Test } from 'tap'
import { define, objectOf } from '../support/definitions.js'
import { createResourceWorld, type Loose, patchHeaders, type ResourceWorld } from '../support/resource-world.js'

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

/** How the four fields are written in an object of a kind, and what a conflict calls them. */
interface Stage {
  readonly path: string
  readonly write: (values: Values) => object
  readonly read: (object: Loose) => Values
  readonly names: Readonly<Record<Field, string>>
}

const defined = (values: object): Values => JSON.parse(JSON.stringify(values)) as Values

const configMap: Stage = {
  path: '/api/v1/namespaces/default/configmaps/x',
  write: ({ a, ...data }) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'x', ...(a ? { labels: { a } } : {}) },
    // Empty it would be a field of its own, with an owner.
    ...(Object.keys(defined(data)).length > 0 ? { data } : {}),
  }),
  read: ({ metadata, data }) => defined({ a: metadata.labels?.a, ...data }),
  names: { a: '.metadata.labels.a', b: '.data.b', c: '.data.c', d: '.data.d' },
}

const widget: Stage = {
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

/** Values and their owners. */
class Model {
  readonly values = new Map<Field, string>()
  readonly owners = new Map<Field, Set<string>>()

  /** The fields that others own and would lose, each with who they are. */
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

/** What the only owner no longer applies goes, and leaves an empty container that is applied. */
const emptying: Step[] = [
  { manager: 'one', values: { d: '1' }, force: false },
  { manager: 'one', values: {}, force: false },
]

function value(): fc.Arbitrary<string> {
  return fc.constantFrom('1', '2')
}

async function play(t: Test, world: ResourceWorld, stage: Stage, run: readonly Step[]): Promise<void> {
  const model = new Model()
  await world.ask('DELETE', stage.path)
  for (const step of run) {
    const url = `${stage.path}?fieldManager=${step.manager}&force=${step.force}`
    const asked = await world.ask('PATCH', url, stage.write(step.values), apply)
    const conflicts = model.conflicts(step)
    if (conflicts.length > 0 && !step.force) {
      const told = (asked.body.details?.causes ?? []).map(({ field, message }: Loose) => {
        const name = fields.find((one) => stage.names[one] === field)
        return `${/conflict with "(\w+)"/.exec(message)?.[1]} ${name}`
      })
      if (asked.code !== 409 || told.sort().join() !== conflicts.sort().join())
        throw new Error(`conflicts are ${conflicts.join()}, told was ${asked.code} ${asked.body.message}`)
      continue
    }
    if (asked.code > 201) throw new Error(`${asked.code} ${asked.body.message}`)
    model.take(step)
    const [found, wanted] = [stage.read(asked.body), Object.fromEntries(model.values)]
    if (!t.same(found, wanted)) throw new Error(`${JSON.stringify(found)} is not ${JSON.stringify(wanted)}`)
    const again = await world.ask('PATCH', url, stage.write(step.values), apply)
    if (again.body.metadata.resourceVersion !== asked.body.metadata.resourceVersion) throw new Error('the same apply changed something')
  }
}

for (const [name, stage] of [
  ['a built-in kind', configMap],
  ['a custom kind', widget],
] as const)
  t.test(`whoever applies what, ${name} has the values and owners that follow`, async (t) => {
    const world = await createResourceWorld()
    t.teardown(() => world.stop())
    const text = { type: 'string' }
    const items = objectOf({ k: text, v: text }, { required: ['k'] })
    const list = { type: 'array', 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['k'], items }
    await define(world, { spec: { a: text, map: { type: 'object', additionalProperties: text }, list } })
    t.comment(`TROUPE_SEED=${seed}`)
    await fc.assert(
      fc.asyncProperty(steps, (run) => play(t, world, stage, run)),
      { seed, numRuns: 25, examples: [[emptying]] },
    )
  })

t.test('an empty map that is applied has an owner, though a built-in kind does not keep it', async (t) => {
  const world = await createResourceWorld()
  t.teardown(() => world.stop())
  const empty = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'x' }, data: {} }
  const as = (manager: string) => world.ask('PATCH', `${configMap.path}?fieldManager=${manager}`, empty, apply)
  t.match(await as('two'), { code: 201, body: { data: undefined } })
  t.match(await as('one'), { code: 409, body: { message: 'Apply failed with 1 conflict: conflict with "two": .data' } })
})
