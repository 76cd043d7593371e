/** Why a HorizontalPodAutoscaler does not scale, and what else sets its target's replicas. */

import { getOwn } from '../../../base/records.js'
import { type ApiObject, parseApiVersion } from '../../api/meta/object.js'
import { controllerOf } from '../../api/meta/owner-references.js'
import type { APIService } from '../../api/types/apiregistration-v1.js'
import type { Deployment } from '../../api/types/apps-v1.js'
import type { HorizontalPodAutoscaler, MetricSpec } from '../../api/types/autoscaling-v2.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { ObjectName } from '../explanation.js'
import { historyKey, type WriteRecord } from '../history.js'
import { type Work, workOf } from '../work.js'
import { apiServiceType } from './extensions.js'
import { windowMs } from './fights.js'
import {
  apps,
  type Finding,
  followAll,
  type Inquiry,
  isActive,
  isOverdue,
  listed,
  type Rule,
  routine,
  selectedPods,
  unobserved,
  withDetail,
} from './inquiry.js'

const autoscalerType = { group: 'autoscaling', kind: 'HorizontalPodAutoscaler' }
const autoscalerWork: Work[] = [
  { component: 'horizontal-pod-autoscaler-controller', kinds: ['Deployment', 'StatefulSet'], due: 'interval' },
]

/** The API group that failed, by the reason of the autoscaler's condition. */
const metricsGroups: ReadonlyMap<string, string> = new Map([
  ['FailedGetResourceMetric', 'metrics.k8s.io'],
  ['FailedGetContainerResourceMetric', 'metrics.k8s.io'],
  ['FailedGetPodsMetric', 'custom.metrics.k8s.io'],
  ['FailedGetObjectMetric', 'custom.metrics.k8s.io'],
  ['FailedGetExternalMetric', 'external.metrics.k8s.io'],
])

export const autoscalerRule: Rule<HorizontalPodAutoscaler> = async (inquiry, autoscaler, object) => {
  const name = targetOf(autoscaler)
  const isStored = inquiry.types().some(({ group, kind }) => group === name.group && kind === name.kind)
  const target = isStored ? await inquiry.get<Deployment>(name) : undefined
  // Its conditions would only repeat the broken link.
  if (target === 'absent') return []
  if (typeof target !== 'object') return failures(inquiry, autoscaler, object)
  // The pods count, not the template, because admission can add requests and containers.
  const pods = name.group === 'apps' ? (await selectedPods(inquiry, name.namespace, target.spec?.selector)).filter(isActive) : []
  const requests = (autoscaler.spec.metrics ?? [])
    .flatMap((metric) => pods.flatMap((pod) => missingRequest(metric, pod)).slice(0, 1))
    .map((message): Finding => ({ object, reason: 'MissingRequest', message, stuck: true }))
  const found = [...requests, ...(await scaledRule(inquiry, target, name))]
  const reported = await failures(inquiry, autoscaler, object)
  // Its conditions repeat what is stuck, but a lack of metrics can have a second cause.
  if (found.some(({ stuck }) => stuck)) return [...found, ...reported.filter(({ reason }) => metricsGroups.has(reason))]
  return [...reported, ...found]
}

/** For a workload that autoscalers may target. */
export const scaledRule: Rule<ApiObject> = async (inquiry, target, object) => {
  const all = (await inquiry.list<HorizontalPodAutoscaler>(autoscalerType, object.namespace)) ?? []
  const own = all.filter((one) => historyKey(targetOf(one)) === historyKey(object))
  const names = own.map(({ metadata }) => metadata.name)
  if (names.length === 0) return []
  const scaled = `is scaled by HorizontalPodAutoscaler ${listed(names)}`
  const found: Finding[] = []
  if (names.length > 1)
    found.push({ object, reason: 'AutoscalerOverlap', message: `${scaled}, but only one may control its pods`, stuck: true })
  const others = object.group === 'apps' && own.some(averagesPods) ? await otherOwners(inquiry, target as Deployment, object) : []
  if (others.length > 0) {
    const message = `${scaled}, which also counts the pods of ${listed(others)}, because spec.selector matches them too`
    found.push({ object, reason: 'ForeignPods', message, note: true, field: 'spec.selector' })
  }
  const rival = (await overwrittenReplicas(inquiry, target, object)) ?? appliedReplicas(target)
  return rival ? [...found, { object, reason: 'ReplicasApplied', message: `${scaled}, but ${rival}` }] : found
}

const averagesPods = ({ spec }: HorizontalPodAutoscaler): boolean =>
  spec.metrics?.some(({ resource, containerResource, pods }) => resource ?? containerResource ?? pods) ?? true

/** Names the other workloads, and the pods without one, that the target's selector matches. */
async function otherOwners(inquiry: Inquiry, { metadata, spec }: Deployment, { namespace }: ObjectName): Promise<string[]> {
  const owners = new Set<string>()
  for (const pod of (await selectedPods(inquiry, namespace, spec?.selector)).filter(isActive)) {
    const direct = controllerOf(pod)
    if (direct?.uid === metadata.uid) continue
    const set = direct?.kind === 'ReplicaSet' && (await inquiry.get({ ...apps('ReplicaSet'), namespace, name: direct.name }))
    // Without its ReplicaSet, the pod may be the target's own.
    if (typeof set === 'string') continue
    const owner = (set && controllerOf(set)) || direct
    if (owner?.uid !== metadata.uid) owners.add(owner ? `${owner.kind} ${owner.name}` : `Pod ${pod.metadata.name}`)
  }
  return [...owners].sort()
}

function targetOf({ metadata, spec }: HorizontalPodAutoscaler): ObjectName {
  const { apiVersion = '', kind, name } = spec.scaleTargetRef
  return { group: parseApiVersion(apiVersion)?.group ?? '', kind, namespace: metadata.namespace ?? '', name }
}

/** New pods have no metrics at first, so their lack counts only when it is overdue. */
const failures: Rule<HorizontalPodAutoscaler> = async (inquiry, autoscaler, object) => {
  const { kind, name } = autoscaler.spec.scaleTargetRef
  const { conditions = [] } = autoscaler.status ?? {}
  const usesMetricsApi = autoscaler.spec.metrics?.some(({ resource, containerResource }) => resource ?? containerResource)
  const { awaits = autoscalerWork } = usesMetricsApi ? await metricsSource(inquiry, 'FailedGetResourceMetric') : {}
  if (conditions.length === 0) return [await unobserved(inquiry, object, awaits)]
  const found: Finding[] = []
  for (const { type, status, reason = type, message, lastTransitionTime } of conditions)
    if (status === 'False' && (type === 'AbleToScale' || type === 'ScalingActive')) {
      const stuck = reason !== 'ScalingDisabled' && isOverdue(inquiry, lastTransitionTime)
      found.push({
        object,
        reason,
        message: withDetail(`cannot scale ${kind} ${name}`, message),
        stuck,
        ...(await metricsSource(inquiry, reason)),
      })
    } else if (['TooManyReplicas', 'ScaleUpLimit', 'ScaleDownLimit', 'ScaleDownStabilized', 'ScaleUpStabilized'].includes(reason))
      found.push({ object, reason: 'ScalingLimited', message: withDetail(`holds back (${reason})`, message) })
  return [...found, { ...routine(object, `does not scale ${kind} ${name}`, awaits), stuck: true }]
}

/** The add-on serves resource metrics, unless an APIService points to another server. */
async function metricsSource(inquiry: Inquiry, reason: string): Promise<Pick<Finding, 'awaits' | 'blockers'>> {
  const group = metricsGroups.get(reason)
  if (!group) return {}
  const servers = (await inquiry.list<APIService>(apiServiceType, ''))?.filter(({ spec }) => spec?.service && spec.group === group) ?? []
  const blockers = await followAll(inquiry, apiServiceType, servers)
  if (blockers.length > 0) return { blockers }
  const needsAddon = servers.length === 0 && group === 'metrics.k8s.io'
  return { awaits: needsAddon ? [...autoscalerWork, ...workOf('metrics-addon')] : autoscalerWork }
}

function missingRequest({ resource, containerResource }: MetricSpec, { metadata, spec }: Pod): string[] {
  const { name = '', target } = resource ?? containerResource ?? {}
  const only = containerResource?.container
  if (target?.averageUtilization === undefined || (!only && getOwn(spec?.resources?.requests, name) !== undefined)) return []
  const sidecars = spec?.initContainers?.filter(({ restartPolicy }) => restartPolicy === 'Always') ?? []
  const counted = [...(spec?.containers ?? []), ...sidecars].filter((one) => !only || one.name === only)
  const lacking = counted.filter(({ resources }) => getOwn(resources?.requests, name) === undefined).map((one) => one.name)
  const text = `cannot compute ${name} utilization: Pod ${metadata.name} has no`
  if (counted.length === 0) return [`${text} container ${only}`]
  return lacking.length > 0 ? [`${text} resources.requests.${name} in container ${listed(lacking)}`] : []
}

/** The last recent write of an outside client that replaced the autoscaler's count. */
async function overwrittenReplicas(inquiry: Inquiry, { metadata }: ApiObject, object: ObjectName): Promise<string | undefined> {
  const countOf = ({ changes }: WriteRecord) => changes.find(({ path }) => path === 'spec.replicas')?.value
  const writes = (await inquiry.writes(object))?.records.filter((one) => one.uid === metadata.uid && countOf(one) !== undefined) ?? []
  const at = writes.findLastIndex(({ outside }, i) => outside && writes[i - 1]?.read?.kind === autoscalerType.kind)
  const before = writes[at - 1]
  const write = writes[at]
  if (!before || !write || inquiry.nowMs - write.timeMs > windowMs) return undefined
  return `${write.manager ?? write.actor} (${write.user}) set spec.replicas to ${countOf(write)} after the autoscaler had set it to ${countOf(before)}`
}

function appliedReplicas({ metadata }: ApiObject): string | undefined {
  type Fields = { readonly [key: string]: Fields } | undefined
  const owner = metadata.managedFields?.find(
    ({ operation, fieldsV1 }) => operation === 'Apply' && (fieldsV1 as Fields)?.['f:spec']?.['f:replicas'],
  )
  if (owner) return `field manager ${owner.manager} also applies spec.replicas`
  try {
    const applied = JSON.parse(metadata.annotations?.['kubectl.kubernetes.io/last-applied-configuration'] ?? '{}') as Deployment | null
    const replicas = applied?.spec?.replicas
    return typeof replicas === 'number' ? `each kubectl apply of its manifest sets spec.replicas to ${replicas}` : undefined
  } catch {
    // The annotation can hold any text.
    return undefined
  }
}
