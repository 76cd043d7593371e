/**
 * A manifest check assumes that a missing object is created outside the input ("made elsewhere"). This file looks for evidence against that
 * assumption, such as an object in the input with almost the same name.
 */

import { grouped } from '../../../base/lists.js'
import { distance, isMisspelling, wordsOf } from '../../../base/nearest.js'
import { stringsIn } from '../../../base/records.js'
import { describeObject, groupKindOf } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { isHook } from '../../../kubernetes/api/meta/release-hooks.js'
import type { Fits } from '../../../kubernetes/why/links/nearest.js'
import { keysOf } from '../../../kubernetes/why/links/table/configuration.js'
import { builtInNamespaces, containersIn, groupOf, identityOf, isKind, isWorkload, itemsOf, podSpecOf } from '../objects.js'
import { namedBy, needsOf } from '../references.js'
import { creatorsOf } from './creators.js'

export interface Evidence {
  /** The objects that the release writes, or keeps from an earlier release. */
  readonly objects: readonly KubeObject[]
  /** The objects that exist only before or after this release, keyed by identityOf(). A value is a clause: "which the upgrade deletes". */
  readonly atOtherTimes: ReadonlyMap<string, string>
  /** Whether the input was exported from a cluster. That cluster works, so a similar name is no sign of a mistake. */
  readonly isExport: boolean
  /** The names that a chart derives from the name of its release. */
  readonly ownNames: ReadonlySet<string>
}

/**
 * Returns why the missing object is probably a mistake, or undefined if it may be made elsewhere. The result is a clause that follows the
 * object's name, such as "which the input lacks, although it has Secret shop/db-pasword".
 */
export function contradictionOf(wanted: KubeObject, evidence: Evidence, fits?: Fits): string | undefined {
  const { objects, atOtherTimes, isExport, ownNames } = evidence
  const { name, namespace } = wanted.metadata
  if (typeof name !== 'string') return undefined
  const creators = creatorsOf(wanted, objects)
  const hasMaker = objects.some((one) => asksFor(one, wanted)) || creators.some((one) => isJobThatNames(one, name))
  if (hasMaker) return undefined
  const atOtherTime = atOtherTimes.get(identityOf(wanted))
  if (atOtherTime) return atOtherTime
  if (isExport) return undefined
  const meantNamespace = isKind(wanted, 'Namespace') && namespaceMeantBy(name, objects)
  if (meantNamespace) return `which looks like a misspelling of ${meantNamespace}`
  const siblings = objects.filter((one) => groupKindOf(one) === groupKindOf(wanted) && one.metadata.namespace === namespace)
  const although = (similar: KubeObject): string => `which the input lacks, although it has ${describeObject(similar)}`
  const misspelled = siblings.find(({ metadata }) => isMisspelling(name, metadata.name))
  if (misspelled) return although(misspelled)
  // An operator names what it creates after its custom resource, or after itself.
  const hasOperator = (creators.length > 0 && !isKind(wanted, 'ServiceAccount')) || objects.some((one) => isNamedAfter(name, one))
  if (hasOperator || isKind(wanted, 'Namespace')) return undefined
  const unused = unusedAlternative(wanted, objects, fits)
  if (unused) return although(unused)
  const commoner = commonerSpelling(wanted, objects)
  if (commoner) return `which the input lacks, and which looks like a misspelling of ${commoner}, a name that more workloads use`
  return namespace && ownNames.has(name) ? 'which is named after the release, but is not in the chart' : undefined
}

/** Returns an object that nothing uses, and that the reference to `wanted` may have meant. */
export function unusedAlternative(wanted: KubeObject, objects: readonly KubeObject[], fits: Fits = () => true): KubeObject | undefined {
  const { name, namespace } = wanted.metadata
  const sameKind = objects.filter((one) => groupKindOf(one) === groupKindOf(wanted) && fits(one))
  const siblings = sameKind.filter(({ metadata }) => metadata.namespace === namespace)
  // Shared words count only for namespaced objects, because a cluster has many classes and ClusterRoles whose names share words.
  const isSimilar = (other: string): boolean => differsBySlip(name, other) || (namespace !== undefined && differsByWords(name, other))
  const similar = [
    ...siblings.filter(({ metadata }) => isSimilar(metadata.name)),
    ...sameKind.filter(({ metadata }) => metadata.name === name),
    ...siblings.filter((one) => wouldServe(one, wanted, objects)),
  ]
  return similar.find((one) => !isUsed(one, objects))
}

/** Returns a name that `wanted` probably misspells: that of an object of the same kind and namespace which more workloads refer to. */
function commonerSpelling(wanted: KubeObject, objects: readonly KubeObject[]): string | undefined {
  const { name, namespace } = wanted.metadata
  const isSibling = (one: KubeObject): boolean => one.kind === wanted.kind && one.metadata.namespace === namespace
  const namesIn = (workload: KubeObject): string[] =>
    needsOf(workload).flatMap(({ object }) => (isSibling(object) ? object.metadata.name : []))
  const workloads = objects.filter((one) => isWorkload(one) && one.metadata.namespace === namespace)
  const users = grouped(
    workloads.flatMap((one) => [...new Set(namesIn(one))]),
    (one) => one,
  )
  return [...users].find(([other, all]) => isMisspelling(name, other) && all.length > (users.get(name)?.length ?? 0))?.[0]
}

/** Returns the namespace that `name` probably misspells. It is either built in, or holds several objects while `name` holds only one. */
function namespaceMeantBy(name: string, objects: readonly KubeObject[]): string | undefined {
  const contents = grouped(objects, ({ metadata }) => String(metadata.namespace ?? ''))
  const common = [...contents].flatMap(([other, all]) => (all.length > 1 && contents.get(name)?.length === 1 ? other : []))
  return [...builtInNamespaces, ...common].find((other) => isMisspelling(name, other))
}

/**
 * Whether `candidate`, which has the same kind and namespace as `wanted`, could replace it although the names are unrelated:
 * - Any PersistentVolumeClaim could.
 * - A ServiceAccount could, unless it is `default` or a program of the input may create pods.
 * - A ConfigMap could if it has all the keys that pods read from `wanted`.
 */
function wouldServe(candidate: KubeObject, wanted: KubeObject, objects: readonly KubeObject[]): boolean {
  if (isKind(wanted, 'PersistentVolumeClaim')) return true
  if (isKind(wanted, 'ServiceAccount')) return candidate.metadata.name !== 'default' && !mayCreatePods(wanted, objects)
  if (!isKind(wanted, 'ConfigMap')) return false
  const needs = objects.filter(isWorkload).flatMap(needsOf)
  const keys = needs.flatMap(({ object, keys }) => (identityOf(object) === identityOf(wanted) ? [...keys.keys()] : []))
  return keys.length > 0 && keys.every((key) => keysOf(candidate).includes(key))
}

/** Returns the hook Jobs that may create `wanted`. Returns [] if anything other than a hook Job may create it. */
export function creatingHooksOf(wanted: KubeObject, objects: readonly KubeObject[]): KubeObject[] {
  const { name } = wanted.metadata
  const jobs = creatorsOf(wanted, objects).filter((one) => isJobThatNames(one, name))
  const hasOtherMaker = objects.some((one) => asksFor(one, wanted) || isNamedAfter(name, one))
  return jobs.every(isHook) && !hasOtherMaker ? jobs : []
}

/** Whether it is a custom resource. The built-in groups have no dot, or end in k8s.io. */
const isCustom = (object: KubeObject): boolean => groupOf(object).includes('.') && !groupOf(object).endsWith('.k8s.io')
/** Whether it is a custom resource for which an operator may create objects: a database, but not a ServiceMonitor. */
const isOperated = (object: KubeObject): boolean => isCustom(object) && !/(Monitor|Rule|Policy|Route)$/.test(object.kind)

/** Whether `name` contains all words of the name of an operator's custom resource, in a row, as shop-db-credentials does for shop-db. */
const isNamedAfter = (name: string, object: KubeObject): boolean =>
  isOperated(object) && `-${wordsOf(name).join('-')}-`.includes(`-${wordsOf(String(object.metadata.name)).join('-')}-`)

/**
 * Whether `object` makes a controller create the wanted Secret or ConfigMap, as a Certificate, an ExternalSecret or an annotated Service
 * does.
 */
function asksFor(object: KubeObject, wanted: KubeObject): boolean {
  if (!isKind(wanted, 'Secret', 'ConfigMap')) return false
  const { name } = wanted.metadata
  const annotations = Object.entries(object.metadata.annotations ?? {})
  const hasAnnotation = (pattern: RegExp): boolean => annotations.some(([key]) => pattern.test(key))
  // An example is OpenShift's annotation serving-cert-secret-name.
  const isNamedByAnnotation = annotations.some(([key, value]) => value === name && /(cert|generate).*secret/.test(key))
  if (isNamedByAnnotation) return true
  // Reflector, kubernetes-replicator and kubed copy an object to other namespaces.
  const isOriginal = object.kind === wanted.kind && object.metadata.name === name
  if (isOriginal) return hasAnnotation(/reflect|replicat|kubed/)
  const isIssued = object.kind === 'Ingress' && hasAnnotation(/cert-manager|tls-acme/)
  const isMaker = isIssued || (isCustom(object) && /Secret|Certificate|Bundle|Password|User/.test(object.kind))
  return isMaker && [object.metadata.name, ...stringsIn(object['spec'])].includes(name)
}

/** Whether a program may create pods or workloads in the namespace. It can then use a ServiceAccount that no manifest uses. */
const mayCreatePods = ({ metadata }: KubeObject, objects: readonly KubeObject[]): boolean =>
  Object.entries({ Pod: 'v1', Job: 'batch/v1', Deployment: 'apps/v1', StatefulSet: 'apps/v1', DaemonSet: 'apps/v1' }).some(
    ([kind, apiVersion]) => creatorsOf({ apiVersion, kind, metadata }, objects).length > 0,
  )

/** Whether a Job has the name in its command line or environment. */
const isJobThatNames = (job: KubeObject, name: string): boolean =>
  isKind(job, 'batch/Job') &&
  containersIn(podSpecOf(job)).some(({ command, args, env }) =>
    stringsIn([command, args, itemsOf(env).map(({ value }) => value)]).some((text) => text.split(/[^\w.-]+/).includes(name)),
  )

/** A cache for isUsed(). For each list of objects, it maps an object's identityOf() to the objects that refer to it. */
const usersIn = new WeakMap<readonly KubeObject[], ReadonlyMap<string, readonly { readonly user: KubeObject }[]>>()

/**
 * Whether one of `objects` uses the candidate, through a reference field or as a custom resource whose spec contains its name. A Secret
 * with registry credentials or a service account token always counts as used.
 */
function isUsed(candidate: KubeObject, objects: readonly KubeObject[]): boolean {
  if (isKind(candidate, 'Secret') && /docker|service-account/.test(String(candidate['type']))) return true
  const users =
    usersIn.get(objects) ??
    grouped(
      objects.flatMap((user) => namedBy(user).map((target) => ({ user, target }))),
      ({ target }) => identityOf(target),
    )
  usersIn.set(objects, users)
  // A ServiceAccount or a claim counts as used only if a workload refers to it. A RoleBinding or a volume's claimRef is not enough.
  const isForPods = isKind(candidate, 'ServiceAccount', 'PersistentVolumeClaim')
  if (users.get(identityOf(candidate))?.some(({ user }) => !isForPods || isWorkload(user))) return true
  return objects.some((one) => isOperated(one) && stringsIn(one['spec']).includes(candidate.metadata.name))
}

/**
 * Whether the names differ by a typo: one extra character, two swapped characters, or a wrong letter in a word of three or more letters.
 */
function differsBySlip(a: string, b: string): boolean {
  if (Math.abs(a.length - b.length) === 1) return distance(a, b) === 1
  const changed = wordsOf(a).find((word, i) => word !== wordsOf(b)[i]) ?? ''
  if (distance(a, b) === 1) return /^[a-z]{3,}$/.test(changed)
  return [...a].sort().join() === [...b].sort().join() && distance(a, b) === 2
}

/** Whether the longer name has all the words of the shorter name, as shop-db has those of db. */
function differsByWords(a: string, b: string): boolean {
  const [short = [], long = []] = [wordsOf(a), wordsOf(b)].sort((one, other) => one.length - other.length)
  return short.every((word) => long.includes(word))
}
