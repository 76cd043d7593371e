/** Finds the existing objects, keys, ports or labels that the author of a broken link may have meant. */

import { memoized } from '../../../base/memo.js'
import { distance, isMisspelling, wordsOf } from '../../../base/nearest.js'
import { getOwn } from '../../../base/records.js'
import { formatLabelQuery, type LabelQuery, type LabelRequirement, type Labels, matchesLabels } from '../../api/meta/labels.js'
import type { ApiObject } from '../../api/meta/object.js'
import type { ObjectName } from '../explanation.js'
import type { Candidate, LinkView, Member, Type } from './link.js'
import { keyOfType, nameOf, typeOfKey, valueAt } from './sites.js'

const candidatesMax = 3
/** Each broken reference is compared with this many of a ConfigMap's keys, a container's variables and the like. */
const comparedMembersMax = 500
/** Longer names are not compared, because computing the edit distance takes quadratic time. */
const comparedLengthMax = 320

/** Groups of kinds that users often confuse with each other. */
const lookalikes: readonly (readonly string[])[] = [
  ['/ConfigMap', '/Secret'],
  ['apps/Deployment', 'apps/StatefulSet', 'apps/DaemonSet', 'apps/ReplicaSet', '/ReplicationController'],
  ['rbac.authorization.k8s.io/Role', 'rbac.authorization.k8s.io/ClusterRole'],
  ['/PersistentVolumeClaim', '/PersistentVolume'],
  ['resource.k8s.io/ResourceClaim', 'resource.k8s.io/ResourceClaimTemplate'],
]

/** Scores how much `name` differs from `wanted`: 0 for a typing error, more for a looser match, and undefined for unrelated names. */
function unlikeness(wanted: string, name: string): number | undefined {
  if (Math.max(wanted.length, name.length) > comparedLengthMax) return undefined
  if (isMisspelling(wanted, name)) return 0
  const allowed = Math.max(wanted.length > 3 ? 2 : 1, Math.floor(wanted.length / 4))
  const edits = Math.abs(wanted.length - name.length) > allowed ? allowed + 1 : distance(wanted, name)
  if (edits <= allowed && edits < wanted.length) return edits
  // The names are also related if one only adds a prefix or a suffix, such as a Helm release's name, to the other.
  const a = `-${wordsOf(wanted).join('-')}-`
  const b = `-${wordsOf(name).join('-')}-`
  return a.includes(b) || b.includes(a) ? allowed + Math.abs(a.length - b.length) : undefined
}

/** Returns the names that resemble `wanted`, best first. `isClose` marks a difference that looks like a typing error. */
export function nearestNames(wanted: string, names: readonly string[]): { readonly name: string; readonly isClose: boolean }[] {
  return [...new Set(names)]
    .flatMap((name) => {
      const far = name === wanted ? undefined : unlikeness(wanted, name)
      return far === undefined ? [] : { name, far }
    })
    .sort((a, b) => a.far - b.far || a.name.localeCompare(b.name, 'en'))
    .slice(0, candidatesMax)
    .map(({ name, far }) => ({ name, isClose: far === 0 }))
}

/** Whether an object has what a reference needs of its target. */
export type Fits = (candidate: ApiObject) => boolean

/** `reference` is the map that has the target's name. It may also name a Service's port, or a key of a ConfigMap or Secret. */
export function fitsReference({ kind }: Type, reference: unknown): Fits {
  const given = valueAt(reference, [kind === 'Service' ? 'port' : 'key'])
  const member = valueAt(given, ['number']) ?? valueAt(given, ['name']) ?? given
  if (typeof member !== 'string' && typeof member !== 'number') return () => true
  return (candidate) => {
    const members = kind === 'Service' ? portsOf(candidate) : keysOf(candidate)
    // An ExternalName Service needs no ports, and an empty Secret may be filled later.
    return members.length === 0 || members.includes(member)
  }
}

function portsOf(service: ApiObject): unknown[] {
  const ports = valueAt(service, ['spec', 'ports'])
  return Array.isArray(ports) ? ports.flatMap((one) => [valueAt(one, ['port']), valueAt(one, ['name'])]) : []
}

const keysOf = (source: ApiObject): unknown[] =>
  ['data', 'stringData', 'binaryData'].flatMap((field) => Object.keys(valueAt(source, [field]) ?? {}))

/**
 * Returns candidates for a missing object: objects with a similar name, or with the same name but another kind or namespace. A name that
 * is only loosely similar counts if its object fits.
 */
export async function nearestObjects(view: LinkView, wanted: ObjectName, fits: Fits = () => true): Promise<Candidate[]> {
  const namesOf = async (type: Type, namespace: string): Promise<ObjectName[]> =>
    (await view.list(type, namespace, 'hint'))?.map((one) => nameOf(type, one)) ?? []
  const siblings = (await view.list(wanted, wanted.namespace, 'hint')) ?? []
  const plausible = siblings.filter((one) => fits(one) || unlikeness(wanted.name, nameOf(wanted, one).name) === 0)
  const names = plausible.map((one) => nameOf(wanted, one).name)
  const similar = nearestNames(wanted.name, names).map(
    ({ name, isClose }): Candidate => ({
      object: { ...wanted, name },
      differs: 'name',
      text: `${wanted.kind} ${name} has a similar name`,
      isClose,
    }),
  )
  const found = similar.filter(({ isClose }) => isClose)
  const key = keyOfType(wanted)
  for (const other of lookalikes.find((kinds) => kinds.includes(key))?.filter((one) => one !== key) ?? []) {
    const type = typeOfKey(other)
    const object = (await namesOf(type, isClusterScoped(view, type) ? '' : wanted.namespace)).find(({ name }) => name === wanted.name)
    if (object) found.push({ object, differs: 'kind', text: `there is a ${type.kind} of that name`, isClose: false })
  }
  const [first, ...more] = wanted.namespace ? (await namesOf(wanted, '')).filter(({ name }) => name === wanted.name) : []
  if (first) {
    const object = [first, ...more].find(({ namespace }) => isMisspelling(namespace, wanted.namespace)) ?? first
    const text = `there is one in the namespace ${object.namespace}${more.length > 0 ? ` and in ${more.length} more` : ''}`
    found.push({ object, differs: 'namespace', text, isClose: isMisspelling(object.namespace, wanted.namespace) })
  }
  return [...found, ...(found.length > 0 ? [] : similar)].slice(0, candidatesMax)
}

const clusterScoped: ReadonlySet<string> = new Set(['Namespace', 'Node', 'PersistentVolume', 'ClusterRole', 'CSIDriver', 'GatewayClass'])

/** Whether the kind is cluster-scoped. If the view does not list the kind, the answer is guessed from the kind's name. */
export function isClusterScoped(view: LinkView, { group, kind }: Type): boolean {
  const known = view.types?.().find((one) => one.group === group && one.kind === kind)
  return known ? !known.namespaced : clusterScoped.has(kind) || /^Cluster|Class$|AdmissionPolicy$|^PriorityLevel/.test(kind)
}

/** Returns a candidate for a key, port or part that `object` lacks: the most similar member, or else a list of the existing members. */
export function nearestMembers(object: ObjectName, wanted: Member, members: readonly Member[]): Candidate[] {
  const all = distinctMembers(members)
  const names = all
    .slice(0, comparedMembersMax)
    .filter((one) => typeof one === typeof wanted)
    .map(String)
  const [similar] = typeof wanted === 'string' ? nearestNames(wanted, names) : []
  if (similar) return [{ object, differs: 'member', text: `the nearest is ${similar.name}`, isClose: similar.isClose }]
  const shown = `${all.slice(0, 5).join(', ')}${all.length > 5 ? ` and ${all.length - 5} more` : ''}`
  return all.length > 0 ? [{ object, differs: 'member', text: `it has ${shown}`, isClose: false }] : []
}

const distinctMembers = memoized((members: readonly Member[]): Member[] => [...new Set(members)])

export interface Labelled {
  readonly object: ObjectName
  readonly labels: Labels | undefined
}

/**
 * Returns the objects that fail a selector because of a single label, and names that label. Only the likeliest misses are kept, and of
 * several objects that fail in the same way, only the first.
 */
export function nearestLabels(queries: readonly LabelQuery[], objects: readonly Labelled[]): Candidate[] {
  const misses = queries.flatMap((query) => (query === 'nothing' ? [] : objects.flatMap((one) => missOf(query, one) ?? [])))
  const best = Math.min(...new Set(misses.map(({ rank }) => rank)))
  const distinct = new Map<string, Candidate>()
  for (const { rank, object, has } of misses)
    if (rank === best && !distinct.has(has))
      distinct.set(has, { object, differs: 'label', text: `${object.kind} ${object.name} ${has}`, isClose: rank === 0 })
  return [...distinct.values()].slice(0, candidatesMax)
}

function missOf(
  query: readonly LabelRequirement[],
  { object, labels: given }: Labelled,
): { rank: number; object: ObjectName; has: string } | undefined {
  // A manifest can have `labels: null`.
  const labels = given ?? {}
  const [failed, another] = query.filter((one) => !matchesLabels([one], labels))
  if (!failed || another) return undefined
  const { key, values, operator } = failed
  const wanted = formatLabelQuery([failed])
  const value = getOwn(labels, key)
  const isWanted = operator !== '!=' && operator !== 'notin' && operator !== '!'
  if (value !== undefined && !isWanted) return { rank: 2, object, has: `has ${key}=${value}, which ${wanted} excludes` }
  if (value !== undefined) {
    const [similar] = nearestNames(String(value), values.map(String))
    // Every namespace and node has a label with its own name, so all of them miss a selector on that label. They are not candidates.
    if (!similar && value === object.name && object.namespace === '') return undefined
    return { rank: rankOf(similar, 3), object, has: `has ${key}=${value} instead of ${wanted}` }
  }
  const keys = Object.keys(labels).filter((one) => values.length === 0 || values.includes(labels[one] ?? ''))
  const [similar] = nearestNames(key, keys)
  const other = similar?.name ?? (values.length > 0 ? keys.find((one) => !query.some((asked) => asked.key === one)) : undefined)
  if (other)
    return { rank: rankOf(similar, 2), object, has: `has ${other}${values.length > 0 ? `=${labels[other]}` : ''} instead of ${wanted}` }
  return query.length > 1 ? { rank: 3, object, has: `lacks only the label ${wanted}` } : undefined
}

const rankOf = (similar: { readonly isClose: boolean } | undefined, otherwise: number): number =>
  similar ? (similar.isClose ? 0 : 1) : otherwise
