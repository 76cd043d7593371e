/** The owner tree around an object. Any kind can own any other, so it lists them all. */
import { ApiError } from '../../../../kubernetes/api/meta/status.js'
import { pathOf, type ResourceType } from '../../../../kubernetes/client/resources.js'
import type { OwnerNode } from '../../protocol/resources.js'
import { listableResources, type Scope, typeOf } from './scope.js'
import { namedCells, readTable } from './table.js'

interface Member extends Omit<OwnerNode, 'children' | 'omitted' | 'isSubject'> {
  readonly uid: string
  readonly owners: readonly string[]
}

const childrenMax = 25
const depthMax = 16

async function membersOf({ connection, options }: Scope, resource: ResourceType): Promise<Member[]> {
  const path = pathOf(resource, resource.namespaced ? options.namespace : '')
  const table = await readTable(connection, path, options.signal, (row, columns): Member => {
    const { uid = '', name, namespace = '', ownerReferences = [] } = row.object.metadata
    const { Status: given, Ready: ready } = namedCells(row, columns)
    const status = given || (ready ? `Ready: ${ready}` : '')
    return { type: typeOf(resource), kind: resource.kind, namespace, name, status, uid, owners: ownerReferences.map((owner) => owner.uid) }
  }).catch((error: unknown) => {
    // One broken aggregated API or conversion webhook must not hide the rest.
    if (!(error instanceof ApiError)) throw error
  })
  return table?.rows ?? []
}

export async function ownerTrees(scope: Scope): Promise<OwnerNode[]> {
  const byUid = new Map<string, Member>()
  // Kinds without a watch, such as PodMetrics, are computed for each request and take no part in ownership.
  for (const resource of await listableResources(scope.connection))
    if (resource.kind !== 'Event' && resource.verbs.includes('watch'))
      for (const member of await membersOf(scope, resource)) if (member.uid) byUid.set(member.uid, member)
  const subject = byUid.get(scope.object.metadata.uid ?? '')
  return subject ? treesAround(subject, byUid) : []
}

function treesAround(subject: Member, byUid: ReadonlyMap<string, Member>): OwnerNode[] {
  const ownersOf = ({ owners }: Member) => owners.flatMap((uid) => byUid.get(uid) ?? [])
  const dependents = new Map([...byUid.values()].map((member) => [member, [] as Member[]]))
  for (const member of byUid.values()) for (const owner of ownersOf(member)) dependents.get(owner)?.push(member)
  const ancestry = new Set([subject])
  for (const member of ancestry) for (const owner of ownersOf(member)) ancestry.add(owner)

  // References can form a cycle, so each object is expanded once.
  const expanded = new Set<Member>()
  const build = (member: Member, depth: number): OwnerNode => {
    const { uid, owners, ...shown } = member
    const all = expanded.has(member) ? [] : (dependents.get(member) ?? [])
    expanded.add(member)
    const kept = all.filter((child, index) => depth < depthMax && (index < childrenMax || ancestry.has(child)))
    return {
      ...shown,
      isSubject: member === subject,
      children: kept.map((child) => build(child, depth + 1)),
      omitted: all.length - kept.length,
    }
  }
  const roots = [...ancestry].filter((member) => ownersOf(member).length === 0)
  return (roots.length > 0 ? roots : [subject]).map((root) => build(root, 0))
}
