/** Resolves one occurrence of a link against a view. */

import { formatLabelQuery, type LabelQuery, type Labels, matchesLabels } from '../../api/meta/labels.js'
import type { ApiObject } from '../../api/meta/object.js'
import type { ObjectName } from '../explanation.js'
import type { Candidate, Link, LinkView, Member, MemberLink, NameLink, PartLink, Resolution, Site, Type } from './link.js'
import { fitsReference, isClusterScoped, type Labelled, nearestLabels, nearestMembers, nearestNames, nearestObjects } from './nearest.js'
import { atSite, keyOfType, nameOf, templatePaths, textBeside, typeOfKey, valueAt } from './sites.js'

export async function resolveSite(view: LinkView, link: Link, site: Site): Promise<readonly Resolution[]> {
  if (link.by === 'custom') return link.resolve(site, view)
  if (link.by === 'part') return resolveParts(view, link, site)
  const type = atSite(link.to, site)
  if (!type) return []
  const namespace = isClusterScoped(view, type) ? '' : (atSite(link.namespace, site) ?? site.source.namespace)
  const scope = { group: type.group, kind: type.kind, namespace, name: '' }
  if (link.by === 'selector') return [await resolveSelector(view, scope, link.queries(site))]
  if (!isMember(site.value)) return []
  return 'of' in link
    ? resolveMember(view, link, site, scope)
    : [await resolveName(view, link, site, { ...scope, name: String(site.value) })]
}

const isMember = (value: unknown): value is Member => typeof value === 'string' || typeof value === 'number'

/** Formats an object's name as 'Secret db', or as 'Secret other/db' if its namespace is not `home`. */
export const objectText = ({ kind, namespace, name }: ObjectName, home: string): string =>
  `${kind} ${namespace && namespace !== home ? `${namespace}/` : ''}${name}`

async function resolveName(view: LinkView, link: NameLink, site: Site, wanted: ObjectName): Promise<Resolution> {
  const base = { value: wanted.name, wanted, targets: [] }
  const text = objectText(wanted, site.source.namespace)
  const found = await view.get(wanted)
  if (found === 'forbidden') return { ...base, state: 'unknown' }
  const uid = link.by === 'uid' ? textBeside(site, 'uid') : undefined
  if (found === 'absent') {
    if (typeof link.to === 'function' && view.types?.().every((one) => keyOfType(one) !== keyOfType(wanted)))
      return { ...base, ...(await unknownKind(view, wanted, text)) }
    const fits = fitsReference(wanted, valueAt(site.object, site.path.slice(0, -1)))
    const nearest = uid ? await withUid(view, wanted, uid, []) : await nearestObjects(view, wanted, fits)
    const scope = uid && nearest.some(({ differs }) => differs === 'namespace') ? ' here' : ''
    return { ...base, state: 'broken', problem: `names ${text}, which does not exist${scope}`, nearest }
  }
  if (!uid || !found.metadata.uid || uid === found.metadata.uid) return { ...base, state: 'ok', targets: [wanted] }
  const namesake: Candidate = { object: wanted, differs: 'uid', text: 'the present one of that name has another uid', isClose: false }
  return {
    ...base,
    state: 'broken',
    problem: `names ${text} by a uid that it does not have`,
    nearest: await withUid(view, wanted, uid, [namesake]),
  }
}

/**
 * Resolves a reference to a kind that the view lacks. If the whole API group is unknown and no similar object exists, the state is
 * 'unknown', because an extension API server may serve that group.
 */
async function unknownKind(view: LinkView, wanted: ObjectName, text: string): Promise<Pick<Resolution, 'state' | 'problem' | 'nearest'>> {
  const types = view.types?.() ?? []
  const kinds = [
    wanted.kind,
    ...nearestNames(
      wanted.kind,
      types.map(({ kind }) => kind),
    ).map(({ name }) => name),
  ]
  const nearest: Candidate[] = []
  for (const type of types.filter(({ kind }) => kinds.includes(kind))) {
    const namespace = type.namespaced ? wanted.namespace : ''
    const object = (await view.list(type, namespace, 'hint'))?.find(({ metadata }) => metadata.name === wanted.name)
    const text = `there is a ${type.kind} of that name in ${groupText(type)}`
    if (object) nearest.push({ object: nameOf(type, object), differs: 'kind', text, isClose: true })
  }
  if (nearest.length === 0 && !types.some(({ group }) => group === wanted.group)) return { state: 'unknown' }
  return { state: 'broken', problem: `names ${text}, but ${groupText(wanted)} has no such kind`, nearest }
}

const groupText = ({ group }: Type): string => (group ? `the API group ${group}` : 'the core API group')

/** Returns the object with this uid, in any namespace, as the only candidate. It returns `otherwise` if there is no such object. */
async function withUid(view: LinkView, wanted: ObjectName, uid: string, otherwise: readonly Candidate[]): Promise<readonly Candidate[]> {
  const all = (await view.list(wanted, '', 'hint')) ?? (await view.list(wanted, wanted.namespace, 'hint'))
  const found = all?.find(({ metadata }) => metadata.uid === uid)
  if (!found) return otherwise
  const object = nameOf(wanted, found)
  if (object.namespace === wanted.namespace)
    return [{ object, differs: 'name', text: `${object.kind} ${object.name} has that uid`, isClose: true }]
  const text = `the ${object.kind} with that uid is in the namespace ${object.namespace}, and this reference cannot cross namespaces`
  return [{ object, differs: 'namespace', text, isClose: true }]
}

async function resolveMember(view: LinkView, link: MemberLink, site: Site, scope: ObjectName): Promise<Resolution[]> {
  const wanted = { ...scope, name: textBeside(site, link.of) ?? '' }
  const member = site.value as Member
  const found = wanted.name ? await view.get(wanted) : 'absent'
  if (found === 'absent') return []
  if (found === 'forbidden') return [{ value: String(member), wanted, state: 'unknown', targets: [] }]
  const members = link.members(found as never, site)
  const base = { value: String(member), wanted, targets: [wanted] }
  if (!members || members.includes(member)) return [{ ...base, state: 'ok' }]
  const problem = `names the ${link.by} ${member}, which ${objectText(wanted, site.source.namespace)} does not have`
  return [{ ...base, state: 'broken', problem, nearest: nearestMembers(wanted, member, members) }]
}

/** One text can name thousands of variables. Only the first ones get a suggestion. */
const hintedPartsMax = 10

async function resolveParts(view: LinkView, link: PartLink, site: Site): Promise<Resolution[]> {
  const named = link.named?.(site) ?? (isMember(site.value) ? [site.value] : [])
  const parts = named.length > 0 ? await link.parts(site, view) : []
  const declared = new Set(parts)
  return named.map((part, i): Resolution => {
    const base = { value: String(part), wanted: site.source, targets: [] }
    if (!parts || declared.has(part)) return { ...base, state: parts ? 'ok' : 'unknown' }
    const problem = `names the ${link.noun} ${part}, which ${link.lack ?? 'is not declared'}`
    return { ...base, state: 'broken', problem, nearest: i < hintedPartsMax ? nearestMembers(site.source, part, parts) : [] }
  })
}

/** Resolves a selector link. `wanted` gives the kind and the namespace to search. */
async function resolveSelector(view: LinkView, wanted: ObjectName, queries: readonly LabelQuery[]): Promise<Resolution> {
  const value = queries.map(formatLabelQuery).join(' or ')
  const matching = (all: readonly Labelled[]): ObjectName[] =>
    all.filter(({ labels }) => queries.some((query) => matchesLabels(query, labels))).map(({ object }) => object)
  const objects = await labelled(view, wanted, wanted.namespace)
  if (!objects) return { value, wanted, state: 'unknown', targets: [] }
  const direct = matching(objects)
  const templates = direct.length === 0 && keyOfType(wanted) === '/Pod' ? await podTemplates(view, wanted.namespace) : []
  const targets = [...direct, ...matching(templates)]
  if (targets.length > 0) return { value, wanted, state: 'ok', targets }
  const nearest = nearestLabels(queries, [...templates, ...objects])
  const [object] = wanted.namespace && value ? matching((await labelled(view, wanted, '', 'hint')) ?? []) : []
  if (object)
    nearest.push({ object, differs: 'namespace', text: `it matches ${objectText(object, '')}, in another namespace`, isClose: false })
  return { value, wanted, state: 'broken', targets, problem: `${value ? `(${value}) ` : ''}matches no ${wanted.kind}`, nearest }
}

async function labelled(view: LinkView, type: Type, namespace: string, purpose?: 'hint'): Promise<Labelled[] | undefined> {
  return (await view.list(type, namespace, purpose))?.map((one) => ({ object: nameOf(type, one), labels: one.metadata.labels }))
}

/** Returns the workloads, each with its template's labels. ReplicaSets of Deployments and Jobs of CronJobs are left out. */
async function podTemplates(view: LinkView, namespace: string): Promise<Labelled[]> {
  const found: Labelled[] = []
  for (const [key, path] of templatePaths) {
    if (path[0] !== 'spec') continue
    const type = typeOfKey(key)
    for (const one of (await view.list(type, namespace, 'hint')) ?? [])
      if (!isPartOfWorkload(one))
        found.push({ object: nameOf(type, one), labels: valueAt(one, [...path, 'metadata', 'labels']) as Labels | undefined })
  }
  return found
}

const isPartOfWorkload = ({ metadata }: ApiObject): boolean =>
  metadata.ownerReferences?.some(({ kind, controller }) => controller && (kind === 'Deployment' || kind === 'CronJob')) ?? false
