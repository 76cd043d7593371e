/**
 * A client for metrics.k8s.io, custom.metrics.k8s.io and external.metrics.k8s.io (pkg/controller/podautoscaler/metrics). Values are in
 * milli-units. Each function throws CodedError if the API is not served or returns no metrics.
 */

import { rethrowInvariant } from '../../../base/assert.js'
import { CodedError, messageOf } from '../../../base/errors.js'
import { getOwn } from '../../../base/records.js'
import { parseDuration } from '../../api/meta/duration.js'
import { formatLabelQuery, labelSelectorQuery } from '../../api/meta/labels.js'
import { Quantity } from '../../api/meta/quantity.js'
import { parseTime } from '../../api/meta/time.js'
import type { CrossVersionObjectReference, MetricIdentifier } from '../../api/types/autoscaling-v2.js'
import type { Client } from '../../client/client.js'
import { resourceType } from '../../client/resources.js'
import { isNotServed } from '../../client/status-error.js'

/** One pod's usage over the window that ended at `at`. */
interface Usage {
  readonly value: number
  readonly at: number
  readonly windowMs: number
}
/** Usage by pod name. */
export type Usages = Map<string, Usage>

const windowMsDefault = 60_000

interface PodMetrics {
  readonly metadata: { readonly name: string }
  readonly timestamp?: string
  readonly window?: string
  readonly containers?: readonly { readonly name: string; readonly usage: Readonly<Record<string, string>> }[]
}
interface MetricValue {
  readonly describedObject?: { readonly name: string }
  readonly timestamp?: string
  readonly windowSeconds?: number
  readonly value: string
}

const milli = (text: string): number => Number(Quantity.parse(text).milliValue())

/** A missing metrics API is the usual mistake, and people search for client-go's words for it. */
function describeFailure(error: unknown, path: string): string {
  if (!isNotServed(error)) return messageOf(error)
  const [group, ...rest] = path.split('/')
  if (group === 'custom.metrics.k8s.io') return `no custom metrics API (${group}) registered`
  return `the server could not find the requested resource (get ${decodeURIComponent(rest.at(-1) ?? '')}.${group})`
}

async function fetchMetrics<T>(client: Client, api: string, path: string, query: Readonly<Record<string, string>>): Promise<readonly T[]> {
  const given = Object.entries(query).filter(([, value]) => value !== '')
  const text = new URLSearchParams(given).toString()
  let items: readonly T[]
  try {
    const response = await client.raw({ method: 'GET', path: `/apis/${path}${text ? `?${text}` : ''}` })
    items = (response as { readonly items?: readonly T[] }).items ?? []
  } catch (error) {
    rethrowInvariant(error)
    throw new CodedError('NoMetrics', `unable to fetch metrics from ${api} metrics API: ${describeFailure(error, path)}`)
  }
  if (items.length === 0) throw new CodedError('NoMetrics', `no metrics returned from ${api} metrics API`)
  return items
}

/** Returns the usage of `container`, or the sum of all containers if it is not given. Pods with a missing value are left out. */
export async function resourceUsage(
  client: Client,
  namespace: string,
  labelSelector: string,
  resource: string,
  container?: string,
): Promise<Usages> {
  const items = await fetchMetrics<PodMetrics>(client, 'resource', `metrics.k8s.io/v1beta1/namespaces/${namespace}/pods`, { labelSelector })
  const usages: Usages = new Map()
  for (const { metadata, containers = [], timestamp, window } of items) {
    const counted = containers.filter(({ name }) => container === undefined || name === container)
    const values = counted.map(({ usage }) => getOwn(usage, resource))
    if (values.length === 0 || values.includes(undefined)) continue
    const value = values.reduce((sum, one) => sum + milli(one ?? '0'), 0)
    usages.set(metadata.name, { value, at: parseTime(timestamp) ?? 0, windowMs: parseDuration(window ?? '') ?? windowMsDefault })
  }
  return usages
}

const customPath = (namespace: string) => `custom.metrics.k8s.io/v1beta2/namespaces/${namespace}`
const selectorText = ({ selector }: MetricIdentifier): string => (selector ? formatLabelQuery(labelSelectorQuery(selector)) : '')

export async function podsUsage(client: Client, namespace: string, labelSelector: string, metric: MetricIdentifier): Promise<Usages> {
  const path = `${customPath(namespace)}/pods/*/${encodeURIComponent(metric.name)}`
  const items = await fetchMetrics<MetricValue>(client, 'custom', path, { labelSelector, metricLabelSelector: selectorText(metric) })
  return new Map(
    items.map(({ describedObject, value, timestamp, windowSeconds }) => [
      describedObject?.name ?? '',
      {
        value: milli(value),
        at: parseTime(timestamp) ?? 0,
        windowMs: windowSeconds === undefined ? windowMsDefault : windowSeconds * 1000,
      },
    ]),
  )
}

/** `resource` is the plural resource name of the object's kind. */
export async function objectUsage(
  client: Client,
  namespace: string,
  { apiVersion = 'v1', kind, name }: CrossVersionObjectReference,
  resource: string,
  metric: MetricIdentifier,
): Promise<number> {
  const { group } = resourceType(apiVersion, resource, kind)
  const object = kind === 'Namespace' && group === '' ? 'metrics' : `${resource}${group ? `.${group}` : ''}/${encodeURIComponent(name)}`
  const path = `${customPath(namespace)}/${object}/${encodeURIComponent(metric.name)}`
  const [first] = await fetchMetrics<MetricValue>(client, 'custom', path, { metricLabelSelector: selectorText(metric) })
  return milli(first?.value ?? '0')
}

/** Returns the sum of all series of the metric. */
export async function externalUsage(client: Client, namespace: string, metric: MetricIdentifier): Promise<number> {
  const path = `external.metrics.k8s.io/v1beta1/namespaces/${namespace}/${encodeURIComponent(metric.name)}`
  const items = await fetchMetrics<MetricValue>(client, 'external', path, { labelSelector: selectorText(metric) })
  return items.reduce((sum, { value }) => sum + milli(value), 0)
}
