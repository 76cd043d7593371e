/** Why a Service has no ready endpoints. */

import { findCondition } from '../../api/meta/conditions.js'
import type { Labels } from '../../api/meta/labels.js'
import type { Deployment } from '../../api/types/apps-v1.js'
import type { Service } from '../../api/types/core-v1.js'
import type { ObjectName } from '../explanation.js'
import type { ResolvedLink } from '../links/link.js'
import { slicesRule, withoutSelector } from './endpoints.js'
import {
  controllersOf,
  core,
  type Finding,
  followAll,
  type Inquiry,
  isActive,
  isReady,
  named,
  type Rule,
  selectedPods,
  withDetail,
} from './inquiry.js'
import { replacementRule } from './replacements.js'
import { requestFinding, requestLinksOf } from './requests.js'

export const serviceRule: Rule<Service> = async (inquiry, service, object) => {
  const { type, selector = {}, publishNotReadyAddresses } = service.spec ?? {}
  if (type === 'ExternalName') return []
  const links = await requestLinksOf(inquiry, object, service)
  const unknownPorts = links.flatMap((link) => (link.reason === 'UnknownPort' ? requestFinding(link) : []))
  if (Object.keys(selector).length === 0) {
    const cites = links.find(({ reason }) => reason === 'NoSelector')
    return [
      ...(await withoutSelector(inquiry, service, object)).map((one) => ({ ...one, ...(cites?.nearest?.length && { cites }) })),
      ...unknownPorts,
    ]
  }
  const link = links.find(({ field }) => field === 'spec.selector')
  if (!link || link.state === 'unknown') return []
  const selected = (await selectedPods(inquiry, object.namespace, { matchLabels: selector })).filter(isActive)
  if (selected.length === 0) return [await selectsNothing(inquiry, selector, link)]
  if (selected.some((pod) => (publishNotReadyAddresses ? pod.status?.podIP : isReady(pod))))
    return unknownPorts.length > 0 ? unknownPorts : slicesRule(inquiry, service, object)
  const message = `has no ready endpoints: 0 of ${selected.length} selected pods are ready`
  const blockers: Finding[] = []
  for (const [name, owner] of await controllersOf(inquiry, selected)) blockers.push(...(await replacementRule(inquiry, owner, name)))
  blockers.push(...(await followAll(inquiry, core('Pod'), selected)), ...(await disrupted(inquiry, selector, object)))
  return [...unknownPorts, { object, reason: 'NoReadyPods', message, blockers }]
}

/** The Terminating pods that the Service has lost to an eviction, a preemption or a taint. */
async function disrupted(inquiry: Inquiry, matchLabels: Labels, { namespace }: ObjectName): Promise<Finding[]> {
  return (await selectedPods(inquiry, namespace, { matchLabels })).flatMap((pod) => {
    const { status, reason, message } = findCondition(pod.status?.conditions, 'DisruptionTarget') ?? {}
    if (status !== 'True' || !pod.metadata.deletionTimestamp) return []
    const leaving = withDetail(withDetail(`is leaving ${pod.spec?.nodeName}`, reason), message)
    return { object: named(core('Pod'), pod), reason: 'Disrupted', message: leaving }
  })
}

/** `link` is the selector's. Its targets are the workloads whose pods it would select. */
async function selectsNothing(inquiry: Inquiry, selector: Labels, link: ResolvedLink): Promise<Finding> {
  const { source: object, value, targets } = link
  const finding = { object, reason: 'NoMatchingPods', message: `has no endpoints: its selector ${value} matches no pod` }
  const blockers: Finding[] = []
  for (const name of targets) {
    const workload = await inquiry.get<Deployment>(name)
    if (typeof workload !== 'object') continue
    if (workload.spec?.replicas !== 0) blockers.push(...(await inquiry.follow(name, workload)))
    else blockers.push({ object: name, reason: 'ScaledToZero', message: 'is scaled to 0', setIn: 'spec.replicas' })
  }
  blockers.push(...(await disrupted(inquiry, selector, object)))
  if (blockers.length > 0) return { ...finding, blockers }
  return { ...finding, stuck: true, setIn: link.field, ...(link.state === 'broken' && { cites: link }) }
}
