/** Finds every list, map, count and text in the schemas of the served kinds, and builds objects around them. */

import { defaultKubernetesVersion } from '../../../src/base/kubernetes-version.js'
import { isRecord } from '../../../src/base/records.js'
import { apiVersionOf } from '../../../src/kubernetes/api/meta/object.js'
import { enumValuesOf } from '../../../src/kubernetes/api/openapi/enumerations.js'
import { childType, typeOf } from '../../../src/kubernetes/api/patch/typed-value.js'
import { builtinRegistry } from '../../../src/kubernetes/api/registry.js'
import type { TypeSchema } from '../../../src/kubernetes/api/schema/types.js'
import { hasSubresource, type Sample, samplesOf, subresourceFields } from '../../oracle/seeded/samples.js'

type Form = 'list' | 'map' | 'count' | 'text'

/** One step from the object to a field. */
export interface Step {
  readonly key: string | number
  readonly type: TypeSchema
  /** The name of the enclosing definition. */
  readonly definition: string
}

/** A field in one sample. */
export interface Place {
  readonly sample: Sample
  readonly steps: readonly Step[]
  /** The sample's own value, if it has one. */
  readonly value: unknown
}

/** A field of one kind, with the samples that can hold it. */
export interface Site {
  /** Such as `v1/Pod spec.containers[].env`. */
  readonly name: string
  readonly form: Form
  /** Equal for the same field of a shared definition, such as a pod template, in different kinds. */
  readonly field: string
  readonly places: Place[]
}

/** The server sets these, whatever a request says. */
const serverFields = /^(apiVersion|kind|metadata\.(uid|resourceVersion|generation|selfLink|namespace|deletion\w+|creationTimestamp))$/

function formOf(type: TypeSchema): Form | undefined {
  if (type.type === 'list' || type.type === 'map') return type.type
  if (type.type === 'any') return type.object ? undefined : 'map'
  if (type.type === 'integer' || type.type === 'number') return 'count'
  if (type.type !== 'string') return undefined
  return type.format === 'quantity' || type.format === 'int-or-string' ? 'count' : 'text'
}

function childSteps({ type, definition }: Step, value: unknown): Step[] {
  if (type.type === 'any') return type.object ? childSteps({ key: '', type: typeOf(type.object), definition }, value) : []
  if (type.type === 'list') return ((value as unknown[]) ?? [undefined]).map((_, key) => ({ key, type: type.items, definition }))
  if (type.type === 'map') return Object.keys(value ?? { a: 0 }).map((key) => ({ key, type: type.values, definition }))
  if (type.type !== 'object') return []
  return [...type.object.fields.keys()].map((key) => ({ key, type: childType(type, key), definition: type.object.name }))
}

function* placesBelow(sample: Sample, parent: Step, steps: readonly Step[], value: unknown): Generator<Place> {
  for (const step of childSteps(parent, value)) {
    const place = { sample, steps: [...steps, step], value: value?.[step.key] }
    yield place
    // JSONSchemaProps contains itself.
    const inner = step.type.type === 'object' || step.type.type === 'any' ? step.type.object?.name : undefined
    if (!steps.some(({ definition }) => definition === inner) && step.definition !== inner)
      yield* placesBelow(sample, step, place.steps, place.value)
  }
}

const pathOf = (steps: readonly Step[]): string =>
  steps
    .map(({ key }, i) => (typeof key === 'number' ? '[]' : steps[i - 1]?.type.type === 'map' ? '.*' : `.${key}`))
    .join('')
    .slice(1)

/** A selector or a reference means something else in each field that has one, so that field's name counts too. */
function fieldOf(steps: readonly Step[]): string {
  const { definition } = steps.at(-1)
  const start = steps.findLastIndex((step) => step.definition !== definition) + 1
  const owner = definition.endsWith('.LabelSelector') ? `${fieldOf(steps.slice(0, start))} ` : ''
  return `${owner}${definition} ${pathOf(steps.slice(start))}`
}

export function sitesOf(samples: readonly Sample[]): Site[] {
  const sites = new Map<string, Site>()
  for (const sample of samples) {
    const root = { key: '', type: typeOf(sample.kind.schema), definition: '' }
    for (const place of placesBelow(sample, root, [], sample.object)) {
      const form = formOf(place.steps.at(-1).type)
      const path = pathOf(place.steps)
      if (!form || serverFields.test(path)) continue
      const name = `${sample.object.apiVersion}/${sample.object.kind} ${path}`
      if (!sites.has(name)) sites.set(name, { name, form, field: fieldOf(place.steps), places: [] })
      sites.get(name).places.push(place)
    }
  }
  return [...sites.values()]
}

/** The subresource through which the field is written, or '' for the object itself. */
export function subresourceOf({ sample, steps }: Place): string {
  const path = steps.map(({ key }) => key).join('.')
  if (path.startsWith('status') && hasSubresource(sample, 'status')) return 'status'
  return subresourceFields['ephemeralcontainers'].test(path) ? 'ephemeralcontainers' : ''
}

const textsByFormat = { byte: 'AQI=', quantity: '1', 'int-or-string': 1, 'date-time': '2001-02-03T04:05:06Z', duration: '1s' }
const textsByName: readonly (readonly [RegExp, string])[] = [
  [/^(ip|.*IP)s?$/, '10.1.0.2'],
  [/cidr/i, '10.1.0.2/32'],
  [/^(mount|device)Path$/, '/a'],
  [/^fieldPath$/, 'metadata.name'],
  [/^status$/, 'True'],
  [/^apiVersion$/, 'v1'],
  [/expression$/i, 'true'],
]
/** Validation needs these fields in most places, although the schemas do not require them. */
const usuallyNeeded = ['name', 'image', 'secretName', 'values']

/** A small value of the step's type that is often valid. */
export function smallValue({ key, type, definition }: Step): unknown {
  switch (type.type) {
    case 'object': {
      const isNeeded = ({ key: name }) => type.object.fields.get(name).required || usuallyNeeded.includes(name)
      const members = childSteps({ key, type, definition }, undefined).filter(isNeeded)
      return Object.fromEntries(members.map((member) => [member.key, smallValue(member)]))
    }
    case 'list':
      return [smallValue({ key, type: type.items, definition })]
    case 'string': {
      const allowed = type.goName ? enumValuesOf(type.goName, definition) : undefined
      if (allowed) return allowed.includes('In') ? 'In' : allowed.find(Boolean)
      if (key === 'operator') return 'In'
      return textsByFormat[type.format] ?? textsByName.find(([pattern]) => pattern.test(String(key)))?.[1] ?? 'a'
    }
    case 'boolean':
      return true
    case 'integer':
    case 'number':
      return 1
    default:
      return {}
  }
}

/** Returns a copy of the sample with `members` in the parent of the place's field. Missing parents are created. */
export function withMembers({ sample, steps }: Place, members: object): object {
  const set = (parent: unknown, depth: number): object => {
    const step = steps[depth]
    const isLast = depth === steps.length - 1
    const changes = isLast ? members : { [step.key]: set(parent[step.key] ?? smallValue(step), depth + 1) }
    return Object.assign(isRecord(parent) ? { ...parent } : [...(parent as unknown[])], changes)
  }
  return set(sample.object, 0)
}

/**
 * The oracle's samples, and some that it lacks. Its pods cannot be scheduled, so the first sample is one that runs: the scheduler and the
 * kubelet then get the large values too.
 */
export function sweptSamples(): Sample[] {
  const registry = builtinRegistry()
  const sampleOf = (group: string, kind: string, spec: object): Sample => {
    const found = registry.findKind({ group, version: 'v1', kind })
    return { title: kind, kind: found, object: { apiVersion: apiVersionOf(found), kind, metadata: { name: 'NAME' }, spec } }
  }
  const admission = 'admissionregistration.k8s.io'
  const resourceRules = [{ operations: ['CREATE'], apiGroups: ['a.test'], apiVersions: ['v9'], resources: ['as'] }]
  const mutations = [{ patchType: 'JSONPatch', jsonPatch: { expression: '[]' } }]
  return [
    sampleOf('', 'Pod', { containers: [{ name: 'app', image: 'app' }] }),
    ...samplesOf(defaultKubernetesVersion),
    sampleOf(admission, 'MutatingAdmissionPolicy', { matchConstraints: { resourceRules }, mutations, reinvocationPolicy: 'Never' }),
    sampleOf(admission, 'MutatingAdmissionPolicyBinding', { policyName: 'absent' }),
  ]
}
