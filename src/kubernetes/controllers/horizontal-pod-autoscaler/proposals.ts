/** Computes a replica count for each metric of an autoscaler and takes the highest (horizontal.go computeReplicasForMetrics). */

import { rethrowInvariant } from '../../../base/assert.js'
import { CodedError, messageOf } from '../../../base/errors.js'
import { minorOf } from '../../../base/kubernetes-version.js'
import { isGateOn } from '../../api/gates/history.js'
import { matchesLabels, parseLabelSelector } from '../../api/meta/labels.js'
import { Quantity } from '../../api/meta/quantity.js'
import type { Scale } from '../../api/types/autoscaling-v1.js'
import type {
  HorizontalPodAutoscaler,
  MetricIdentifier,
  MetricSpec,
  MetricStatus,
  MetricTarget,
  MetricValueStatus,
} from '../../api/types/autoscaling-v2.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { ControllerKit } from '../framework/controller.js'
import { resourceOfKind } from '../framework/scale-target.js'
import { goSelector } from '../framework/selector.js'
import type { ConditionUpdate } from './behavior.js'
import { meanOf, propose, proposeByRatio, proposeByShare, requestsOf, type Target, type Tolerance, utilizationOf } from './calculator.js'
import { externalUsage, objectUsage, podsUsage, resourceUsage } from './metrics.js'

export interface MetricsRequest {
  readonly kit: ControllerKit
  readonly autoscaler: HorizontalPodAutoscaler
  readonly target: Scale
  /** All pods in the namespace. */
  readonly pods: readonly Pod[]
  /** The last seen selector of each autoscaler in the namespace, by key. */
  readonly selectors: ReadonlyMap<string, string>
}

export interface MetricsResult {
  /** Undefined if no metric could be read, or if some could not and the rest propose a scale-down. */
  readonly replicas?: number
  /** Describes the metric that determined `replicas`. */
  readonly metric: string
  readonly statuses: MetricStatus[]
  readonly active: ConditionUpdate
  readonly failure?: string
}

interface MetricProposal {
  readonly replicas: number
  readonly metric: string
  readonly status: MetricStatus
}

const toleranceDefault = 0.1
const milli = (text: string): number => Number(Quantity.parse(text).milliValue())
const quantity = (thousandths: number, resource = ''): string =>
  Quantity.ofMilli(Math.trunc(thousandths), resource === 'memory' ? 'BinarySI' : 'DecimalSI').toString()

export async function proposeFromAll(request: MetricsRequest): Promise<MetricsResult> {
  const { kit, autoscaler, target } = request
  const { metrics = [] } = autoscaler.spec
  const selector = target.status?.selector ?? ''
  const own = selectPods(request, selector)
  if (!Array.isArray(own)) return own
  // In the order of spec.metrics, with an empty entry for a failed metric: kubectl pairs the two lists by position.
  const statuses: MetricStatus[] = []
  const proposals: MetricProposal[] = []
  const failures: { readonly reason: string; readonly message: string; readonly summary: string }[] = []
  for (const spec of metrics)
    try {
      const proposal = await proposeFrom({ ...request, pods: own }, selector, spec)
      proposals.push(proposal)
      statuses.push(proposal.status)
    } catch (error) {
      rethrowInvariant(error)
      statuses.push({ type: '' })
      const reason = `FailedGet${spec.type}Metric`
      const message = messageOf(error)
      kit.events.event(autoscaler, 'Warning', reason, message)
      failures.push({ reason, message, summary: `failed to get ${nameOf(spec)} metric value: ${message}` })
    }
  const best = proposals.reduce<MetricProposal | undefined>((most, one) => (!most || one.replicas > most.replicas ? one : most), undefined)
  const [first] = failures
  const current = target.spec?.replicas ?? 0
  if (!best || (first && best.replicas < current)) {
    const message = `the HPA was unable to compute the replica count: ${first?.message}`
    const failure = `invalid metrics (${failures.length} invalid out of ${metrics.length}), first error is: ${first?.summary}`
    return { metric: '', statuses, active: { status: 'False', reason: first?.reason ?? 'InvalidMetricSourceType', message }, failure }
  }
  const message = `the HPA was able to successfully calculate a replica count from ${best.metric}`
  return { replicas: best.replicas, metric: best.metric, statuses, active: { status: 'True', reason: 'ValidMetricFound', message } }
}

/** Returns the target's pods, or a failed result if the selector is missing, invalid or overlaps another autoscaler's. */
function selectPods({ kit, autoscaler, pods, selectors }: MetricsRequest, selector: string): Pod[] | MetricsResult {
  const reject = (reason: string, failure: string, condition = { reason, message: failure }): MetricsResult => {
    kit.events.event(autoscaler, 'Warning', reason, failure)
    return { metric: '', statuses: [], active: { status: 'False', ...condition }, failure }
  }
  if (selector === '')
    return reject('SelectorRequired', 'selector is required', {
      reason: 'InvalidSelector',
      message: "the HPA target's scale is missing a selector",
    })
  const { matched, error } = matchPods(pods, selector)
  if (error) return reject('InvalidSelector', `couldn't convert selector into a corresponding internal selector object: ${error}`)
  const sharing = [...selectors].filter(([, other]) => other !== '' && matchPods(matched, other).matched.length > 0).map(([key]) => key)
  if (sharing.length <= 1) return matched
  return reject('AmbiguousSelector', `pods by selector ${selector} are controlled by multiple HPAs: [${sharing.sort().join(' ')}]`)
}

function matchPods(pods: readonly Pod[], selector: string): { matched: Pod[]; error?: string } {
  try {
    const query = parseLabelSelector(selector)
    return { matched: pods.filter(({ metadata }) => matchesLabels(query, metadata.labels)) }
  } catch (error) {
    return { matched: [], error: messageOf(error) }
  }
}

function nameOf({ type, resource, containerResource, external }: MetricSpec): string {
  if (type === 'Resource') return `${resource?.name} resource`
  if (type === 'ContainerResource') return `${containerResource?.container} container`
  return type === 'External' ? `${external?.metric.name} external` : type.toLowerCase()
}

function toleranceOf({ kit, autoscaler: { spec } }: MetricsRequest): Tolerance {
  const fallback = kit.settings.autoscaling?.tolerance ?? toleranceDefault
  if (!isGateOn('HPAConfigurableTolerance', kit.settings)) return { down: fallback, up: fallback }
  const of = (text: string | undefined) => (text === undefined ? fallback : Quantity.parse(text).toNumber())
  return { down: of(spec.behavior?.scaleDown?.tolerance), up: of(spec.behavior?.scaleUp?.tolerance) }
}

async function proposeFrom(request: MetricsRequest, selector: string, spec: MetricSpec): Promise<MetricProposal> {
  const { kit, autoscaler } = request
  const { namespace = '' } = autoscaler.metadata
  const { type, resource, containerResource, pods, object, external } = spec
  if (resource) {
    const { replicas, metric, current } = await fromResource(request, selector, resource.name, resource.target)
    return { replicas, metric, status: { type, resource: { name: resource.name, current } } }
  }
  if (containerResource) {
    const { name, container, target } = containerResource
    const { replicas, metric, current } = await fromResource(request, selector, name, target, container)
    return { replicas, metric, status: { type, containerResource: { name, container, current } } }
  }
  if (pods) {
    const each = milli(pods.target.averageValue ?? '0')
    const usages = await podsUsage(kit.client, namespace, selector, pods.metric).catch(unable(`metric ${pods.metric.name}`))
    const proposal = propose(usages, byValue(request, '', each))
    const current = { averageValue: quantity(meanOf(proposal.usages)) }
    return {
      replicas: proposal.replicas,
      metric: `pods metric ${pods.metric.name}`,
      status: { type, pods: { metric: pods.metric, current } },
    }
  }
  if (object) {
    const { describedObject, metric, target } = object
    const plural = await resourceOfKind(kit.client, describedObject.apiVersion ?? 'v1', describedObject.kind)
    const usage = await objectUsage(kit.client, namespace, describedObject, plural.resource, metric).catch(
      unable(`metric ${metric.name}`, ` on ${describedObject.kind} ${namespace}/${describedObject.name}`),
    )
    const { replicas, current } = fromTotal(request, usage, target)
    return {
      replicas,
      metric: `${describedObject.kind} metric ${metric.name}`,
      status: { type, object: { describedObject, metric, current } },
    }
  }
  if (external) {
    const { metric, target } = external
    const usage = await externalUsage(kit.client, namespace, metric).catch(
      unable(`external metric ${namespace}/${metric.name}/${selectorOf(metric)}`),
    )
    const { replicas, current } = fromTotal(request, usage, target)
    return { replicas, metric: `external metric ${metric.name}(${selectorOf(metric)})`, status: { type, external: { metric, current } } }
  }
  throw new CodedError('InvalidMetric', `unknown metric source type ${JSON.stringify(type)}`)
}

const selectorOf = ({ selector }: MetricIdentifier): string => (selector ? goSelector(selector) : 'nil')

const unable =
  (what: string, where = '') =>
  (error: unknown): never => {
    rethrowInvariant(error)
    throw new CodedError('NoMetrics', `unable to get ${what}: ${messageOf(error)}${where}`)
  }

function targetOf(request: MetricsRequest, resource: string): Omit<Target, 'ratioOf' | 'assumed'> {
  const { kit, target, pods } = request
  const current = target.spec?.replicas ?? 0
  return { current, pods, resource, tolerance: toleranceOf(request), now: kit.now(), starting: kit.settings.autoscaling }
}

function byValue(request: MetricsRequest, resource: string, each: number): Target {
  return { ...targetOf(request, resource), ratioOf: (usages) => meanOf(usages) / each, assumed: () => each }
}

async function fromResource(
  request: MetricsRequest,
  selector: string,
  resource: string,
  { averageValue, averageUtilization }: MetricTarget,
  container?: string,
): Promise<{ replicas: number; metric: string; current: MetricValueStatus }> {
  const { kit, autoscaler, pods } = request
  const what = averageValue === undefined ? 'utilization' : 'usage'
  try {
    const usages = await resourceUsage(kit.client, autoscaler.metadata.namespace ?? '', selector, resource, container).catch(
      unable(`metrics for resource ${resource}`),
    )
    if (averageValue !== undefined) {
      const proposal = propose(usages, byValue(request, resource, milli(averageValue)))
      const current = { averageValue: quantity(meanOf(proposal.usages), resource) }
      return { replicas: proposal.replicas, metric: `${resource} resource`, current }
    }
    const wanted = averageUtilization ?? 80
    // Before 1.35, a pod without the container only lacks metrics.
    const hasContainer = ({ spec }: Pod): boolean =>
      [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].some(({ name }) => name === container)
    const isLenient = container !== undefined && minorOf(kit.settings.kubernetesVersion) < 35
    const requests = requestsOf(isLenient ? pods.filter(hasContainer) : pods, resource, container)
    const proposal = propose(usages, {
      ...targetOf(request, resource),
      ratioOf: (some) => utilizationOf(some, requests) / wanted,
      assumed: (pod) => Math.trunc(((requests.get(pod) ?? 0) * Math.max(100, wanted)) / 100),
    })
    return {
      replicas: proposal.replicas,
      metric: `${resource} ${container === undefined ? '' : 'container '}resource utilization (percentage of request)`,
      current: { averageUtilization: utilizationOf(proposal.usages, requests), averageValue: quantity(meanOf(proposal.usages), resource) },
    }
  } catch (error) {
    rethrowInvariant(error)
    throw new CodedError('NoMetrics', `failed to get ${resource} ${what}: ${messageOf(error)}`)
  }
}

/** Computes replicas from an object or external metric, with a Value or an AverageValue target. */
function fromTotal(
  request: MetricsRequest,
  usage: number,
  { value, averageValue }: MetricTarget,
): { replicas: number; current: MetricValueStatus } {
  const { target, pods } = request
  const tolerance = toleranceOf(request)
  if (averageValue !== undefined) {
    const counted = target.status?.replicas ?? 0
    const replicas = proposeByShare(usage, milli(averageValue), counted, tolerance)
    return { replicas, current: { averageValue: quantity(Math.ceil(usage / Math.max(1, counted))) } }
  }
  const ratio = usage / milli(value ?? '0')
  return { replicas: proposeByRatio(ratio, { current: target.spec?.replicas ?? 0, pods, tolerance }), current: { value: quantity(usage) } }
}
