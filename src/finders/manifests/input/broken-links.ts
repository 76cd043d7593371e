/**
 * Finds broken links in the manifests as the user wrote them. A link is a field that refers to something else, such as a Service's
 * selector, and src/kubernetes/why/links/ lists those fields. Each broken link becomes a finding, which fails the check, or only a note.
 *
 * The input may be only a part of a cluster, so a missing target is a finding only if the input shows that it is a mistake.
 */

import { messageOf } from '../../../base/errors.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { ApiObject, KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { ObjectName } from '../../../kubernetes/why/explanation.js'
import type { LinkView, ResolvedLink } from '../../../kubernetes/why/links/link.js'
import { type Fits, fitsReference, isClusterScoped } from '../../../kubernetes/why/links/nearest.js'
import { objectText } from '../../../kubernetes/why/links/resolve.js'
import { keysOf } from '../../../kubernetes/why/links/table/configuration.js'
import { describeLink, isReportable, linksFrom, typeOf, viewOf } from '../../../kubernetes/why/links/walk.js'
import { stablePath } from '../finding-id.js'
import { extendsServer, identityOf, isDefinition, isKind, referenceOf, valueAt } from '../objects.js'
import { isRehearsed, stubOf } from '../references.js'
import type { BrokenLinks, InputProblem, NodeModel } from '../rehearsal-spec.js'
import { contradictionOf, type Evidence, unusedAlternative } from './contradictions.js'
import { asWritten, type Entry, isExported } from './entries.js'
import { existsAlready } from './gitops.js'

/** Broken links of these kinds keep the rule name `selects-nothing`, because users' ids of accepted findings contain it. */
const selectingKinds = ['Service', 'policy/PodDisruptionBudget', 'autoscaling/HorizontalPodAutoscaler']

export interface LinkedInput {
  /** The objects that exist after the installation (`before`) and after the upgrade (`after`). Without an upgrade they are the same. */
  readonly before: readonly Entry[]
  readonly after: readonly Entry[]
  readonly nodes: readonly NodeModel[]
}

export async function findBrokenLinks({ before, after, nodes }: LinkedInput): Promise<BrokenLinks> {
  const objects = after.map(withOwnScope)
  const view = partialView([...objects, ...nodes.map(nodeObject)])
  const evidence: Evidence = {
    objects,
    atOtherTimes: new Map(before.map((entry) => [identityOf(withOwnScope(entry)), 'which the upgrade deletes'])),
    isExport: after.some(({ manifest }) => isExported(manifest.object)),
    ownNames: new Set(),
  }
  const found: InputProblem[] = []
  const unread: BrokenLinks['unread'][number][] = []
  for (const [i, object] of objects.entries()) {
    // This object belongs to another GitOps application, which is checked separately.
    if (existsAlready((after[i] as Entry).manifest)) continue
    try {
      for (const link of await linksFrom(view, typeOf(object), object)) found.push(...judge(link, evidence))
    } catch (error) {
      // No API server has validated the objects yet, so a malformed field can make the walk throw.
      unread.push({ object: stubOf(nameIn(object)), problem: messageOf(error) })
    }
  }
  return { found, unread }
}

const nameIn = (object: KubeObject): ObjectName => ({ ...referenceOf(object), ...typeOf(object) })
const noObjects = viewOf([])

/** Returns the entry's object as it was written. Entries give every object a default namespace, so a cluster-scoped one loses it here. */
export function withOwnScope(entry: Entry): KubeObject {
  const object = asWritten(entry)
  if (!isClusterScoped(noObjects, typeOf(object)) && !extendsServer(object) && !isDefinition(object)) return object
  const { namespace: _, ...metadata } = object.metadata
  return { ...object, metadata }
}

const nodeObject = ({ name, labels, taints }: NodeModel): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name, labels },
  spec: { taints },
})

/**
 * Returns a view of the objects that allows for a cluster with further objects. An empty Secret or ConfigMap is probably filled by another
 * program. The view returns 'forbidden' for it, so that links to its keys count as unknown and not as broken.
 */
function partialView(objects: readonly KubeObject[]): LinkView {
  const view = viewOf(objects)
  return {
    ...view,
    isPartial: true,
    async get<T extends ApiObject>(name: ObjectName) {
      const found = await view.get<T>(name)
      const isEmpty = typeof found === 'object' && isKind(stubOf(name), 'Secret', 'ConfigMap') && keysOf(found).length === 0
      return isEmpty ? 'forbidden' : found
    },
  }
}

/**
 * Classifies a broken link. Returns 'mistake' if the input shows that the link is wrong, 'doubt' if it may be wrong, and undefined if the
 * target is probably created outside the input.
 */
function verdictOn(link: ResolvedLink, evidence: Evidence): 'mistake' | 'doubt' | undefined {
  const { wanted, effect, nearest = [] } = link
  const hasCloseMatch = nearest.some(({ isClose }) => isClose)
  switch (link.link.by) {
    case 'name':
    case 'uid': {
      const isContradicted = contradictionOf(stubOf(wanted), evidence, fitsOf(link, evidence)) !== undefined
      // A loosely similar name says little about an object that often comes with the cluster, such as a certificate.
      if (isContradicted && (hasCloseMatch || isUsuallyInInput(wanted))) return 'mistake'
      return isContradicted || hasCloseMatch || (effect === 'blocks' && isUsuallyInInput(wanted)) ? 'doubt' : undefined
    }
    case 'selector':
      if (hasCloseMatch && !evidence.isExport) return 'mistake'
      // An unmatched affinity is listed as an assumption, so it needs no note.
      return effect === 'note' && wanted.kind === 'Pod' ? 'doubt' : undefined
    default:
      // Key, port and part links have their target in the input, and custom links already allow for missing objects.
      return 'mistake'
  }
}

function fitsOf({ source, path, wanted }: ResolvedLink, { objects }: Evidence): Fits {
  const object = objects.find((one) => identityOf(one) === identityOf(stubOf(source)))
  return fitsReference(wanted, valueAt(object, ...path.slice(0, -1)))
}

/** If an unused object makes the link a mistake, the link suggests that object instead of others with loosely similar names. */
function withUnusedAlternative(link: ResolvedLink, evidence: Evidence): ResolvedLink {
  const { wanted, nearest = [] } = link
  if (link.link.by !== 'name' || nearest.some(({ isClose }) => isClose)) return link
  const unused = unusedAlternative(stubOf(wanted), evidence.objects, fitsOf(link, evidence))
  if (!unused) return link
  const text = `nothing uses ${objectText(nameIn(unused), wanted.namespace)}`
  return { ...link, nearest: [{ object: nameIn(unused), differs: 'name', text, isClose: false }] }
}

/**
 * Whether an application's manifests usually include this kind of object. They include Services and workloads, whereas classes, roles and
 * Secrets often come with the cluster.
 */
const isUsuallyInInput = ({ kind, namespace }: ObjectName): boolean =>
  namespace !== '' && !/^(Secret|ConfigMap|Role|Gateway|Resource)/.test(kind)

/**
 * Tells a broken link from the others of the object to correct. If that is not the link's own object, as with a NetworkPolicy that blocks
 * it, all links to one Service have the same cause.
 */
function causeOf({ source, path, value, wanted, fault }: ResolvedLink, { objects }: Evidence): unknown {
  const place = fault ?? { object: source, path }
  const written = objects.find((one) => identityOf(one) === identityOf(stubOf(place.object)))
  const target = fault ? describeObject(stubOf(source.kind === 'Service' ? source : wanted)) : value
  return [stablePath(written, place.path), target]
}

function judge(link: ResolvedLink, evidence: Evidence): InputProblem[] {
  if (!isReportable(link) || (link.effect === 'blocks' && isRehearsed(link.link))) return []
  const verdict = verdictOn(link, evidence)
  if (!verdict) return []
  const { source, fault, wanted, nearest = [] } = link
  // An object without a target, such as an autoscaler or a role binding, has no effect. The pods still run and serve.
  const stopsSomething = link.effect === 'blocks' && (link.reason ?? link.link.reason) !== 'NoTarget'
  const object = stubOf(fault?.object ?? source)
  const holder = describeObject(object)
  const linking = describeObject(stubOf(source))
  const isNote = verdict === 'doubt' || !stopsSomething
  const isMissing = link.targets.length === 0 && (link.link.by === 'name' || link.link.by === 'selector')
  const elsewhere = isMissing ? ` If the ${wanted.kind} is made elsewhere, add it to the manifests of the check.` : ''
  return [
    {
      rule: isKind(object, ...selectingKinds) ? 'selects-nothing' : 'broken-link',
      object,
      field: fault?.path ?? link.path,
      cause: causeOf(link, evidence),
      isNote,
      message: `${holder === linking ? 'In' : `${holder} ${isNote ? 'may break' : 'breaks'} a link: in`} ${linking}, ${describeLink(verdict === 'mistake' ? withUnusedAlternative(link, evidence) : link)}.`,
      remedy: `Correct the field${nearest.length > 0 || isMissing ? ', or what it should lead to' : ''}.${elsewhere}`,
    },
  ]
}
