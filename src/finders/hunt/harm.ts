/** Ranks what is wrong by the harm that it does. docs/reference/hunt.md has the same rules as a table. */
import { isOfCheck, isOfResource } from './check-output.js'
import { type Difference, type Harm, harms } from './types.js'

type Field = Difference['fields'][number]

/** What a run knows beyond its differences. */
export interface Circumstances {
  /** Whether the workload's objects name this annotation. */
  isAskedFor(annotation: string): boolean
  /** Whether the object was deleted more often than without faults. A deletion that has only begun counts too. */
  wasDeleted(object: string): boolean
  /** Whether the object's conditions record the way to its state, and not only the state. */
  hasConditionLog(object: string): boolean
  /** The kinds of the objects that the drift fault edited or deleted. */
  readonly driftedKinds: readonly string[]
}

export const harmTitles: Readonly<Record<Harm, string>> = {
  'data-loss': 'data or credentials are lost',
  outage: 'a workload is down or stuck',
  leak: 'something is left behind',
  misconfiguration: 'the configuration is wrong',
  'unrepaired-edit': 'an edit is not repaired',
  'no-effect': 'the difference has no effect',
}

export const isAtLeast = (harm: Harm, threshold: Harm): boolean => harms.indexOf(harm) <= harms.indexOf(threshold)
export const worstOf = (some: readonly { readonly harm: Harm }[]): Harm =>
  harms.find((harm) => some.some((one) => one.harm === harm)) ?? 'no-effect'

/** `object` is an id such as 'ConfigMap default/web'. */
export const kindOf = (object: string): string => object.split(' ', 1)[0] ?? ''

export const workloadKinds = ['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet', 'ReplicationController', 'Job', 'CronJob']
const dataKinds = ['PersistentVolumeClaim', 'PersistentVolume', 'VolumeSnapshot', 'Secret', 'Namespace']
const servingKinds = [...workloadKinds, 'Pod', 'Service', 'Ingress']
/** These hold nothing that a new object would lack. */
const policyKinds = /^(PodDisruptionBudget|HorizontalPodAutoscaler|NetworkPolicy|Endpoints|EndpointSlice|(Cluster)?Role(Binding)?)$/
/** Load balancers, cloud identities and injectors take their settings from the annotations of these. */
const annotatedKinds =
  /^(Service|ServiceAccount|Ingress|Gateway|Pod|Node|Namespace|StorageClass|PersistentVolume(Claim)?|\w+WebhookConfiguration)$/
export const deletionMark = 'metadata.deletionTimestamp'
const annotationPrefix = 'metadata.annotations.'
const readiness = /^status\.(conditions\.(Ready|Available)|ready)$/

const checkHarms: Readonly<Record<string, Harm>> = {
  WorkloadFailed: 'outage',
  OperatorFailed: 'outage',
  NotSettled: 'outage',
  NotRecovered: 'outage',
  NoHandOver: 'outage',
  PlanFailed: 'outage',
  Duplicates: 'leak',
  CreatedAfterFinalizing: 'leak',
}

export const harmOfCheck = (check: string): Harm => checkHarms[check] ?? 'misconfiguration'

export const isDigestAnnotation = (path: string): boolean =>
  path.includes(annotationPrefix) && /(hash|digest)$|checksum|last-applied/i.test(path)

/** Whether both values are a time, a digest or an encoded copy of an object. Such a value records something, and configures nothing. */
export function isRecordOnly({ path, expected, actual }: Field): boolean {
  const looksRecorded = (value = '<time>'): boolean => /<time>|^"(?=.*\d)[A-Za-z0-9+/]{32,}=*"$/.test(value)
  return isDigestAnnotation(path) || [expected, actual].every(looksRecorded)
}

function harmOfField(object: string, field: Field, run: Circumstances | undefined): Harm {
  const { path, expected, actual } = field
  if (isOfResource({ object })) return 'misconfiguration'
  if (isOfCheck({ object }) && path === 'count') return Number(actual) > Number(expected) ? 'leak' : 'data-loss'
  if (path.startsWith(annotationPrefix)) {
    const isAskedFor = run?.isAskedFor(path.slice(annotationPrefix.length)) ?? true
    return isAskedFor || (annotatedKinds.test(kindOf(object)) && !isRecordOnly(field)) ? 'misconfiguration' : 'no-effect'
  }
  if (path === deletionMark && dataKinds.includes(kindOf(object)) && run?.wasDeleted(object)) return 'data-loss'
  if (path.startsWith('metadata.deletion') || (readiness.test(path) && /true/i.test(expected ?? ''))) return 'outage'
  const isOneSided = path.startsWith('status.conditions.') && !(expected && actual)
  if (isOneSided && run?.hasConditionLog(object)) return 'no-effect'
  if (/^metadata\.(ownerReferences|finalizers)\./.test(path) && !actual) return 'leak'
  return kindOf(object) === 'Secret' && path.startsWith('data.') && !actual ? 'data-loss' : 'misconfiguration'
}

export function harmOfReplacing(object: string): Harm {
  if (servingKinds.includes(kindOf(object))) return 'outage'
  return policyKinds.test(kindOf(object)) ? 'misconfiguration' : 'data-loss'
}

/** `field` is one of a changed object's fields. */
export function harmOf({ object, type, fields }: Difference, field: Field | undefined, run: Circumstances | undefined): Harm {
  if (field) return harmOfField(object, field, run)
  if (type === 'extra' || type === 'transient') return 'leak'
  // A webhook server that keeps its certificate in memory must publish a new CA at each start.
  if (type === 'regenerated' && fields.every(({ path }) => /(^spec|\.clientConfig)\.caBundle$/.test(path))) return 'no-effect'
  if (type === 'regenerated' || type === 'inconsistent')
    return fields.every((one) => isRecordOnly(one) && harmOfField(object, one, run) === 'no-effect') ? 'no-effect' : 'data-loss'
  if (type === 'recreated') return harmOfReplacing(object)
  if (isOfResource({ object })) return 'data-loss'
  if (servingKinds.includes(kindOf(object))) return 'outage'
  return run?.wasDeleted(object) && dataKinds.includes(kindOf(object)) ? 'data-loss' : 'misconfiguration'
}
