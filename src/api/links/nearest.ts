/** Finds what a broken link could have meant. */
import { distance, isMisspelling, wordsOf } from '../../base/nearest.js'
import { getOwn } from '../../base/records.js'
import type { ObjectName } from '../causes/explanation.js'
import { formatLabelQuery, type LabelQuery, type LabelRequirement, type Labels, matchesLabels } from '../meta/labels.js'
import type { Candidate, LinkView, Member, Type } from './link.js'
import { keyOfType, nameOf, typeOfKey } from './sites.js'

const candidatesMax = 3
/** Longer texts are not compared, because the time grows with the square of the length. */
const comparedLengthMax = 320

/** Kinds that are mistaken for each other. */
const lookalikes: readonly (readonly string[])[] = [
  ['/ConfigMap', '/Secret'],
  ['apps/Deployment', 'apps/StatefulSet', 'apps/DaemonSet', 'apps/ReplicaSet', '/ReplicationController'],
  ['rbac.authorization.k8s.io/Role', 'rbac.authorization.k8s.io/ClusterRole'],
  ['/PersistentVolumeClaim', '/PersistentVolume'],
  ['resource.k8s.io/ResourceClaim', 'resource.k8s.io/ResourceClaimTemplate'],
]

/** 0 for a typing error, more for a looser likeness, and undefined for none. */
function unlikeness(wanted: string, name: string): number | undefined {
  if (Math.max(wanted.length, name.length) > comparedLengthMax) return undefined
  if (isMisspelling(wanted, name)) return 0
  const allowed = Math.max(wanted.length > 3 ? 2 : 1, Math.floor(wanted.length / 4))
  const edits = Math.abs(wanted.length - name.length) > allowed ? allowed + 1 : distance(wanted, name)
  if (edits <= allowed && edits < wanted.length) return edits
  // A prefix or a suffix, such as a release's name, was added or left out.
  const [a, b] = [`-${wordsOf(wanted).join('-')}-`, `-${wordsOf(name).join('-')}-`]
  return a.includes(b) || b.includes(a) ? allowed + Math.abs(a.length - b.length) : undefined
}

/** The names that are like the wanted one, the best first. */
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

/** For an object that does not exist: a similar name, or the same name of another kind or in another namespace. */
export async function nearestObjects(view: LinkView, wanted: ObjectName): Promise<Candidate[]> {
  const namesOf = async (type: Type, namespace: string): Promise<ObjectName[]> =>
    (await view.list(type, namespace, 'hint'))?.map((one) => nameOf(type, one)) ?? []
  const names = (await namesOf(wanted, wanted.namespace)).map(({ name }) => name)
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

/** Without the view's list of kinds, it goes by the names of the built-in ones. */
export function isClusterScoped(view: LinkView, { group, kind }: Type): boolean {
  const known = view.types?.().find((one) => one.group === group && one.kind === kind)
  return known ? !known.namespaced : clusterScoped.has(kind) || /^Cluster|Class$|AdmissionPolicy$|^PriorityLevel/.test(kind)
}

/** For a key, a port or a part that `object` does not have. Without a similar one, it lists what there is. */
export function nearestMembers(object: ObjectName, wanted: Member, members: readonly Member[]): Candidate[] {
  const names = [...new Set(members.filter((one) => typeof one === typeof wanted).map(String))]
  const [similar] = typeof wanted === 'string' ? nearestNames(wanted, names) : []
  if (similar) return [{ object, differs: 'member', text: `the nearest is ${similar.name}`, isClose: similar.isClose }]
  const all = [...new Set(members)]
  const shown = `${all.slice(0, 5).join(', ')}${all.length > 5 ? ` and ${all.length - 5} more` : ''}`
  return all.length > 0 ? [{ object, differs: 'member', text: `it has ${shown}`, isClose: false }] : []
}

export interface Labelled {
  readonly object: ObjectName
  readonly labels: Labels | undefined
}

/** The objects that miss a selector by one label, with that label. One object stands for all that miss it in the same way. */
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
    // Every namespace and node has a label with its own name, so any of them would miss such a selector by one label.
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
