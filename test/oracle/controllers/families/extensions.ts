/** Garbage collection of custom resources while their definition changes, and the type checks of admission policies. */
import type { Space } from '../space.js'
import { anyPolicy, create, edit, type Family, remove, type Step } from '../steps.js'

const definitionKind = 'CustomResourceDefinition'
const definitionName = 'widgets.{ns}.test'
const schema = { openAPIV3Schema: { type: 'object' } }
const versionsOf = (served: readonly string[]): object[] =>
  ['v1', 'v2'].map((name) => ({ name, served: served.includes(name), storage: name === served[0], schema }))

const newestVersion = (space: Space): string =>
  space.get(definitionKind, definitionName)?.spec.versions.findLast(({ served }) => served).name ?? 'v1'
const widgetsOf = (space: Space): string => space.expand(`/apis/{ns}.test/${newestVersion(space)}/namespaces/{ns}/widgets`)

const createOwner = (name: string): Step => ({
  text: `create Widget/${name}, which owns ConfigMap/${name}`,
  async run(space) {
    const type = { apiVersion: space.expand(`{ns}.test/${newestVersion(space)}`), kind: 'Widget' }
    const { uid } = (await space.plane.request('POST', widgetsOf(space), { ...type, metadata: { name } })).metadata
    await space.create('ConfigMap', name, { metadata: { ownerReferences: [{ ...type, name, uid, blockOwnerDeletion: true }] } })
  },
})

const removeOwner = (name: string, propagationPolicy: string): Step => ({
  text: `delete Widget/${name} ${propagationPolicy}`,
  run: (space) => space.plane.request('DELETE', `${widgetsOf(space)}/${name}`, { propagationPolicy }),
})

/** Upstream's garbage collector looks for new resources every 30 s. It can orphan a dependent only once it watches the owner. */
const untilWatched = (name: string): Step[] => [
  createOwner(name),
  { ...removeOwner(name, 'Orphan'), isDone: (space) => !space.get('ConfigMap', name)?.metadata.ownerReferences },
]

export const definition: Family = {
  quietMs: 1_000,
  generate(random) {
    const [before, after] = random.shuffle([['v1'], ['v2'], ['v1', 'v2']])
    const spec = { group: '{ns}.test', scope: 'Namespaced', names: { plural: 'widgets', kind: 'Widget' }, versions: versionsOf(before) }
    const name = (): string => random.pick(['c', 'd', 'e'])
    // Upstream remembers an object's first version, and cannot remove its finalizers once that is no longer served.
    const removeOld = (): Step => removeOwner(random.pick(['a', 'b']), after.includes(before.at(-1)) ? anyPolicy(random) : 'Background')
    return {
      first: [
        create(definitionKind, definitionName, { spec }),
        ...untilWatched('first'),
        ...['a', 'b'].map(createOwner),
        edit(definitionKind, { versions: versionsOf(after) }, definitionName),
        ...untilWatched('second'),
        createOwner('c'),
      ],
      next: [() => createOwner(name()), removeOld, () => removeOwner(name(), anyPolicy(random))],
      last: [remove(definitionKind, definitionName)],
    }
  },
}

const expressions = [
  'object.spec.replicas > 1',
  "object.spec.replicas > '1'",
  'object.absent == 1',
  "object.metadata.name.startsWith('a')",
  'object.metadata.name + 1 == 2',
  "object.spec.containers.all(c, c.imag != '')",
  "oldObject.data['a'] == 1",
  'has(object.status.ready)',
  'variables.spec.replicas == 1',
  "params.data.limit == 'a'",
  'params.limit > object.limit',
]

export const policy: Family = {
  generate(random) {
    const kind = 'ValidatingAdmissionPolicy'
    const some = <T>(from: readonly T[]): T[] => random.shuffle(from).slice(0, random.between(1, 2))
    const resources = ['/pods', '/configmaps', 'apps/deployments', 'apps/deployments/scale', 'apps/*', 'absent.test/things']
    function matching(): object {
      const rules = some(resources).map((one) => one.split(/\/(.*)/))
      const common = { apiVersions: ['v1'], operations: ['UPDATE'] }
      return { matchConstraints: { resourceRules: rules.map(([group, name]) => ({ ...common, apiGroups: [group], resources: [name] })) } }
    }
    const message = (): string | undefined => random.pick([undefined, "'a' + object.metadata.name", "'a' + object.metadata.nam"])
    const validating = (): object => ({
      validations: some(expressions).map((expression) => ({ expression, messageExpression: message() })),
    })
    const parameters = (): object => ({ paramKind: { apiVersion: 'v1', kind: random.pick(['ConfigMap', 'Secret', 'Absent']) } })
    const variables = [{ name: 'spec', expression: 'object.spec' }]
    const isDone = (space: Space): boolean =>
      space.all(kind).every(({ metadata, status }) => status.observedGeneration === metadata.generation)
    return {
      first: [{ ...create(kind, '{ns}', { spec: { ...matching(), ...validating(), ...parameters(), variables } }), isDone }],
      next: [matching, validating, validating, parameters].map((change) => () => ({ ...edit(kind, change(), '{ns}'), isDone })),
    }
  },
}
