/** Derives the edits of a kind from its schema and from the table of links, and adds those of objects.ts and pod-specs.ts. */
import { defined } from '../../../../../base/assert.js'
import type { Random } from '../../../../../base/random.js'
import { enumValuesOf } from '../../../../../kubernetes/api/openapi/enumerations.js'
import { builtinRegistry, type Registry } from '../../../../../kubernetes/api/registry.js'
import type { ObjectSchema, TypeSchema } from '../../../../../kubernetes/api/schema/types.js'
import type { ResourceType } from '../../../../../kubernetes/client/resources.js'
import type { FieldPath, Link } from '../../../../../kubernetes/why/links/link.js'
import { keyOfType, templatePaths } from '../../../../../kubernetes/why/links/sites.js'
import { links } from '../../../../../kubernetes/why/links/table/catalog.js'
import { anyLabels, anyNamespace, anySelector, type Edit, namesOf, partName, topologyKeys } from './names.js'
import * as objects from './objects.js'
import * as specs from './pod-specs.js'

let registry: Registry | undefined

export function schemaOf(resource: ResourceType): ObjectSchema {
  registry ??= builtinRegistry()
  return defined(registry.findKind(resource), `${resource.kind} is built in`).schema
}

/**
 * The fields that are not drawn from the schemas. A restart policy could make a controller's pod restart for ever. A global default would change
 * the priority of pods outside the workload. The others have no effect on a controller, or are valid only together with other fields.
 */
const undrawn = new Set([
  'restartPolicy',
  'globalDefault',
  'metadata',
  'status',
  'securityContext',
  'manualSelector',
  'healthCheckNodePort',
  'fc',
  'storageos',
  'allNodes',
  'perDeviceNodeSelection',
])

const nested = (path: FieldPath, value: unknown): object => path.reduceRight((inner, step) => ({ [step]: inner }), value) as object

const at =
  (...path: FieldPath) =>
  (edit: Edit): Edit =>
  (random) =>
    nested(path, edit(random))

/** Returns the values to try for an enum, a boolean or a number, and undefined for another type. */
function valuesOf(type: TypeSchema, parent: ObjectSchema): readonly unknown[] | undefined {
  if (type.type === 'boolean') return [true, false]
  if (type.type === 'integer') return [0, 1, 1, 2, 3]
  return type.type === 'string' && type.goName ? enumValuesOf(type.goName, parent.name) : undefined
}

/** Returns an edit for each such field outside lists and pod templates. It does not enter an object with required fields below the spec. */
function scalarEdits(schema: ObjectSchema, depth = 0): Edit[] {
  return [...schema.fields.values()].flatMap(({ name, type }): Edit[] => {
    if (undrawn.has(name) || name === 'template') return []
    if (type.type === 'object') {
      const hasRequired = [...type.object.fields.values()].some(({ required }) => required)
      return name === 'spec' || depth === 0 || !hasRequired ? scalarEdits(type.object, depth + 1).map(at(name)) : []
    }
    const values = valuesOf(type, schema)
    return values ? [(random) => ({ [name]: random.pick(values) })] : []
  })
}

/** Fills a link's field with a name or a selector, and the fields beside it with whatever makes it valid. */
function linkValue(random: Random, type: TypeSchema, steps: readonly string[], names: readonly string[]): unknown {
  if (type.type === 'list') return [linkValue(random, type.items, steps, names)]
  if (type.type === 'map') return anyLabels(random)
  if (type.type !== 'object') return random.pick(names)
  const schema = type.object
  if (schema.name.endsWith('.LabelSelector')) return anySelector(random)
  if (schema.name.endsWith('.NodeSelectorTerm'))
    return { matchExpressions: [{ key: 'app', operator: random.pick(['In', 'NotIn']), values: Object.values(anyLabels(random)) }] }
  const [step = '', ...rest] = steps
  const next = random.pick(step.replace(/[{}[\]]/g, '').split(','))
  const fields = [...schema.fields.values()].flatMap(({ name, type: inner, required }) => {
    if (name === next) return [[name, linkValue(random, inner, rest, names)]]
    if (name === 'namespace') return [[name, anyNamespace(random)]]
    // The object that the path starts in has its required fields already.
    if ((!required && name !== 'labelSelector') || schema.name.endsWith('Spec')) return []
    const values = valuesOf(inner, schema)?.filter(Boolean)
    return [[name, values ? random.pick(values) : linkValue(random, inner, [], name === 'topologyKey' ? topologyKeys : [partName])]]
  })
  return Object.fromEntries(fields)
}

/** Returns an edit for each of the links that leads to one of the kinds, or selects nodes. */
function linkEdits(schema: ObjectSchema, some: readonly Link[], kinds: readonly ResourceType[]): Edit[] {
  return some.flatMap((link): Edit[] => {
    if ((link.by !== 'name' && link.by !== 'selector') || typeof link.to !== 'object') return []
    const { to, path } = link
    const target = kinds.find(({ kind }) => kind === to.kind)
    if (!target || /\*|^metadata|[tT]emplate|serviceAccount$|topologyKey/.test(path)) return []
    const steps = path.replace(/^\{\w*[cC]ontainers[\w,]*\}/, 'containers').split('.')
    const mount = path.startsWith('volumes') && specs.mounted
    return [(random) => ({ ...mount, ...(linkValue(random, { type: 'object', object: schema }, steps, namesOf(target)) as object) })]
  })
}

type Likely = readonly [probability: number, edits: readonly Edit[]]

export interface Edits {
  /** A new object gets one edit of each of these groups with its probability, so that it uses what the other kinds offer. */
  readonly typical: readonly Likely[]
  /** The edits that suit a new object, in groups that are equally likely. */
  readonly ofNew: readonly (readonly Edit[])[]
  /** The same for an object that exists. */
  readonly ofExisting: readonly (readonly Edit[])[]
}

/** Returns the edits of a kind in a workload of these kinds. */
export function editsOf(resource: ResourceType, kinds: readonly ResourceType[]): Edits {
  const { kind } = resource
  const own = objects.kindEdits[kind] ?? []
  if (kind === 'Node') return { typical: [], ofNew: [], ofExisting: [own] }
  const schema = schemaOf(resource)
  const hasClaims = kinds.some((other) => other.kind === 'PersistentVolumeClaim')
  const ownLinks = links.filter(({ from }) => Array.isArray(from) && from.includes(keyOfType(resource)))
  const metadata = objects.metadataEdits.map(at('metadata'))
  const ofSpec = [own, objects.policies[kind] ?? [], scalarEdits(schema), linkEdits(schema, ownLinks, kinds)]
  const ofPods = podEditsOf(resource, kinds, hasClaims)
  const filled = (groups: readonly (readonly Edit[])[]): (readonly Edit[])[] => groups.filter(({ length }) => length > 0)
  // Most of the spec of a pod or a claim is immutable.
  const isFixed = kind === 'Pod' || kind === 'PersistentVolumeClaim'
  const mutable = isFixed ? [metadata, own, ofPods[0]?.slice(0, 1) ?? []] : [own, ...ofSpec, ...ofPods]
  return {
    typical: typicalOf(resource, kinds),
    ofNew: filled([metadata.slice(0, 4), own, ...ofSpec, ...ofPods]),
    ofExisting: filled([metadata, ...mutable]),
  }
}

function typicalOf(resource: ResourceType, kinds: readonly ResourceType[]): Likely[] {
  const { kind } = resource
  const template = templatePaths.get(keyOfType(resource))
  const has = (name: string): number => Number(kinds.some((other) => other.kind === name))
  const forPods = objects.forPods[kind]
  if (!template) return forPods ? [[0.5 * has('Pod'), [forPods]]] : []
  const policies = objects.policies[kind] ?? []
  const withClaims = Number(kind === 'StatefulSet') * has('PersistentVolumeClaim')
  const isBare = Number(kind === 'Pod')
  const ofPodSpec: Likely[] = [
    [0.5 * isBare, specs.troubles],
    [0.3, specs.features],
    [0.9 * isBare, specs.features],
    [0.3 * isBare, [specs.secondContainer]],
    [0.5 * isBare, [specs.resizable]],
    [0.6 * has('PriorityClass'), [specs.contendForNode]],
    [0.8 * has('Node'), specs.placements],
    [0.3 * has('Node'), specs.placements],
    [0.7 * isBare * has('PersistentVolumeClaim'), [objects.claimVolume, objects.claimVolume, objects.ephemeralVolume]],
    [0.9 * has('DeviceClass'), specs.deviceUses],
  ]
  return [
    ...ofPodSpec.map(([probability, edits]): Likely => [probability, edits.map(at(...template, 'spec'))]),
    [0.8 * withClaims, [objects.claimTemplate]],
    [0.8 * withClaims, [objects.retention]],
    [0.8, policies],
    [0.4, policies],
  ]
}

function podEditsOf(resource: ResourceType, kinds: readonly ResourceType[], hasClaims: boolean): Edit[][] {
  const template = templatePaths.get(keyOfType(resource))
  if (!template) return []
  const podSpec = defined(registry?.schemas.find('io.k8s.api.core.v1.PodSpec'), 'the schema of a pod spec is built in')
  const podLinks = links.filter(
    ({ from, path }) => from === 'pods' && !path.startsWith('resourceClaims') && (path !== 'nodeName' || resource.kind === 'Pod'),
  )
  const linked = linkEdits(podSpec, podLinks, kinds)
  const ofClaims = hasClaims
    ? [
        objects.ephemeralVolume,
        ...linkEdits(
          podSpec,
          podLinks,
          kinds.filter(({ kind }) => kind === 'PersistentVolumeClaim'),
        ),
      ]
    : []
  return [specs.podSpecEdits, linked, ofClaims].map((edits) => edits.map(at(...template, 'spec')))
}
