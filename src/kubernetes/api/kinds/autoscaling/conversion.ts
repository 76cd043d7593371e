/**
 * Converts HorizontalPodAutoscaler between autoscaling/v1 and autoscaling/v2, like pkg/apis/autoscaling/v1/conversion.go. Fields that v1
 * lacks are stored as JSON in annotations, so a round trip loses nothing.
 */
import { isRecord } from '../../../../base/records.js'
import type { KubeObject } from '../../meta/object.js'
import type { HorizontalPodAutoscaler } from '../../types/autoscaling-v2.js'

const metricsAnnotation = 'autoscaling.alpha.kubernetes.io/metrics'
export const currentMetricsAnnotation = 'autoscaling.alpha.kubernetes.io/current-metrics'
const conditionsAnnotation = 'autoscaling.alpha.kubernetes.io/conditions'
const behaviorAnnotation = 'autoscaling.alpha.kubernetes.io/behavior'
const annotationNames = [
  metricsAnnotation,
  currentMetricsAnnotation,
  conditionsAnnotation,
  behaviorAnnotation,
  'autoscaling.alpha.kubernetes.io/scale-down-tolerance',
  'autoscaling.alpha.kubernetes.io/scale-up-tolerance',
]
/** The target CPU utilization of an autoscaler that specifies no metrics. */
export const defaultCpuUtilization = 80

type Fields = Record<string, unknown>

/** Converts v2 to v1. The result shares data with the argument. */
export function autoscalerToV1(object: KubeObject): KubeObject {
  const { metrics = [], behavior, ...spec } = { ...(object.spec as Fields) } as Fields & { metrics?: Fields[] }
  const {
    currentMetrics = [],
    conditions = [],
    ...status
  } = { ...(object.status as Fields) } as Fields & { currentMetrics?: Fields[]; conditions?: Fields[] }
  const annotations = withoutFieldAnnotations(object.metadata.annotations)
  const cpu = metrics.find(isCpuUtilization)
  if (cpu) spec.targetCPUUtilizationPercentage = dig(cpu, 'resource', 'target', 'averageUtilization')
  const others = metrics.filter((metric) => !isCpuUtilization(metric))
  if (others.length > 0) annotations[metricsAnnotation] = JSON.stringify(others.map((metric) => metricToV1(metric, 'target')))
  const currentCpu = currentMetrics.findLast(
    (metric) =>
      metric.type === 'Resource' &&
      dig(metric, 'resource', 'name') === 'cpu' &&
      dig(metric, 'resource', 'current', 'averageUtilization') !== undefined,
  )
  if (currentCpu) status.currentCPUUtilizationPercentage = dig(currentCpu, 'resource', 'current', 'averageUtilization')
  if (currentMetrics.length > 0)
    annotations[currentMetricsAnnotation] = JSON.stringify(currentMetrics.map((metric) => metricToV1(metric, 'current')))
  if (conditions.length > 0) annotations[conditionsAnnotation] = JSON.stringify(conditions)
  if (behavior !== undefined) annotations[behaviorAnnotation] = JSON.stringify(behaviorToV1(behavior as Fields))
  return buildVersion(object, 'autoscaling/v1', annotations, spec, status)
}

/** Converts v1 to v2. The result shares data with the argument. */
export function autoscalerFromV1(object: KubeObject): KubeObject & HorizontalPodAutoscaler {
  const { targetCPUUtilizationPercentage, ...spec } = { ...(object.spec as Fields) }
  const { currentCPUUtilizationPercentage, ...status } = { ...(object.status as Fields) }
  const held = object.metadata.annotations ?? {}
  const metrics = (parseList(held[metricsAnnotation]) ?? []).map((metric) => metricFromV1(metric, 'target'))
  if (metrics.length === 0 || (targetCPUUtilizationPercentage !== undefined && targetCPUUtilizationPercentage !== null))
    metrics.push({
      type: 'Resource',
      resource: {
        name: 'cpu',
        target: { type: 'Utilization', averageUtilization: targetCPUUtilizationPercentage ?? defaultCpuUtilization },
      },
    })
  spec.metrics = metrics
  const behavior = behaviorFromV1(parseAnnotation(held[behaviorAnnotation]))
  if (behavior) spec.behavior = behavior
  const currentMetrics = parseList(held[currentMetricsAnnotation])?.map((metric) => metricFromV1(metric, 'current'))
  if (currentMetrics) status.currentMetrics = currentMetrics
  else if (currentCPUUtilizationPercentage !== undefined)
    status.currentMetrics = [
      { type: 'Resource', resource: { name: 'cpu', current: { averageUtilization: currentCPUUtilizationPercentage } } },
    ]
  const conditions = parseList(held[conditionsAnnotation])
  if (conditions) status.conditions = conditions
  return buildVersion(object, 'autoscaling/v2', withoutFieldAnnotations(held), spec, status) as KubeObject & HorizontalPodAutoscaler
}

/** Upstream serializes its internal structs into the behavior annotation, so all fields appear, under their Go names. */
const ruleNames = ['StabilizationWindowSeconds', 'SelectPolicy', 'Policies', 'Tolerance']
const policyNames = ['Type', 'Value', 'PeriodSeconds']
const lower = (name: string): string => name.slice(0, 1).toLowerCase() + name.slice(1)

const asStruct = (value: Fields, names: readonly string[]): Fields =>
  Object.fromEntries(names.map((name) => [name, value[lower(name)] ?? null]))

function behaviorToV1({ scaleUp, scaleDown }: Fields): Fields {
  const rules = (given: unknown): Fields | null => {
    if (!given) return null
    const { policies, ...rest } = given as Fields & { readonly policies?: readonly Fields[] }
    return asStruct({ ...rest, policies: policies?.map((policy) => asStruct(policy, policyNames)) }, ruleNames)
  }
  return { ScaleUp: rules(scaleUp), ScaleDown: rules(scaleDown) }
}

/** Returns undefined if the behavior has neither scaleUp nor scaleDown. */
function behaviorFromV1(text: unknown): Fields | undefined {
  const read = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(read)
    if (typeof value !== 'object' || value === null) return value
    const given = Object.entries(value).filter(([, item]) => item !== null)
    return Object.fromEntries(given.map(([name, item]) => [lower(name), read(item)]))
  }
  const behavior = read(text) as Fields | undefined
  return behavior?.scaleUp || behavior?.scaleDown ? behavior : undefined
}

function buildVersion(
  object: KubeObject,
  apiVersion: string,
  annotations: Record<string, string>,
  spec: Fields,
  status: Fields,
): KubeObject {
  const { annotations: _old, ...metadata } = object.metadata
  return {
    ...object,
    apiVersion,
    metadata: { ...metadata, ...(Object.keys(annotations).length > 0 ? { annotations } : {}) },
    spec,
    ...(object.status === undefined && Object.keys(status).length === 0 ? {} : { status }),
  }
}

/** Returns the annotations without those that hold v2 fields. */
export function withoutFieldAnnotations(annotations: Readonly<Record<string, string>> | undefined): Record<string, string> {
  return Object.fromEntries(Object.entries(annotations ?? {}).filter(([name]) => !annotationNames.includes(name)))
}

function isCpuUtilization(metric: Fields): boolean {
  return (
    metric.type === 'Resource' &&
    dig(metric, 'resource', 'name') === 'cpu' &&
    dig(metric, 'resource', 'target', 'averageUtilization') !== undefined
  )
}

/** The v2 field that has a metric's amounts, in its spec or its status. It is also the prefix of v1's field names. */
type Side = 'target' | 'current'

/** In the order of Go's fields. A metric's `type` does not matter: a status is not validated, and can have any of them. */
const sources = ['object', 'pods', 'resource', 'containerResource', 'external'] as const
type Source = (typeof sources)[number]

function convertSources(metric: Fields, convert: (fields: Fields, source: Source) => Fields): Fields {
  const present = sources.filter((source) => metric[source])
  const converted = present.map((source) => [source, omitUndefined(convert(metric[source] as Fields, source))])
  return { type: metric.type ?? '', ...Object.fromEntries(converted) }
}

/** Converts a v2 metric or metric status to v1's flat fields, in the order of Go's fields. */
function metricToV1(metric: Fields, side: Side): Fields {
  return convertSources(metric, (fields, source) => {
    const amounts = (fields[side] ?? {}) as Fields
    const value = amounts.value ?? zeroOf(source, side, 'value')
    const averageValue = amounts.averageValue ?? zeroOf(source, side, 'averageValue')
    const { name: metricName = '', selector } = (fields.metric ?? {}) as Fields
    if (source === 'object')
      return { target: fields.describedObject ?? noObject(), metricName, [`${side}Value`]: value, selector, averageValue }
    if (source === 'pods') return { metricName, [`${side}AverageValue`]: averageValue, selector }
    if (source === 'external')
      return { metricName, metricSelector: selector, [`${side}Value`]: value, [`${side}AverageValue`]: averageValue }
    return {
      name: fields.name ?? '',
      [`${side}AverageUtilization`]: amounts.averageUtilization,
      [`${side}AverageValue`]: averageValue,
      container: containerOf(fields, source),
    }
  })
}

function metricFromV1(metric: Fields, side: Side): Fields {
  return convertSources(metric, (flat, source) => {
    const amounts = (type: string, fields: Fields): Fields => ({
      [side]: omitUndefined({ type: side === 'target' ? type : undefined, ...fields }),
    })
    const value = flat[`${side}Value`] ?? zeroOf(source, side, 'value')
    const averageValue = flat[source === 'object' ? 'averageValue' : `${side}AverageValue`] ?? zeroOf(source, side, 'averageValue')
    const named = omitUndefined({ name: flat.metricName ?? '', selector: source === 'external' ? flat.metricSelector : flat.selector })
    if (source === 'object') {
      const isAverage = side === 'target' && averageValue !== undefined
      const given = { value: isAverage && value === '0' ? undefined : value, averageValue }
      return { describedObject: flat.target ?? noObject(), metric: named, ...amounts(isAverage ? 'AverageValue' : 'Value', given) }
    }
    if (source === 'pods') return { metric: named, ...amounts('AverageValue', { averageValue }) }
    if (source === 'external') return { metric: named, ...amounts(value === undefined ? 'AverageValue' : 'Value', { value, averageValue }) }
    const averageUtilization = flat[`${side}AverageUtilization`]
    return {
      name: flat.name ?? '',
      container: containerOf(flat, source),
      ...amounts(averageUtilization === undefined ? 'AverageValue' : 'Utilization', { averageValue, averageUtilization }),
    }
  })
}

/** The quantities that are not pointers in v1, and so are always present. */
const alwaysPresent: Readonly<Record<Side, Record<'value' | 'averageValue', readonly Source[]>>> = {
  target: { value: ['object'], averageValue: ['pods'] },
  current: { value: ['object', 'external'], averageValue: ['pods', 'resource', 'containerResource'] },
}
const zeroOf = (source: Source, side: Side, amount: 'value' | 'averageValue'): '0' | undefined =>
  alwaysPresent[side][amount].includes(source) ? '0' : undefined
const noObject = (): Fields => ({ kind: '', name: '' })
const containerOf = ({ container = '' }: Fields, source: Source): unknown => (source === 'containerResource' ? container : undefined)

function omitUndefined(fields: Fields): Fields {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined))
}
function dig(value: unknown, ...path: readonly string[]): unknown {
  return path.reduce<unknown>((at, name) => (typeof at === 'object' && at !== null ? (at as Fields)[name] : undefined), value)
}

/** Anything but a list of objects is treated as absent. */
function parseList(text: string | undefined): Fields[] | undefined {
  const list = parseAnnotation(text)
  if (!Array.isArray(list)) return undefined
  const items = list.map((item: unknown) => item ?? {})
  return items.every(isRecord) ? items : undefined
}

/** Parses an annotation. Invalid JSON is treated as absent. */
function parseAnnotation(text: string | undefined): unknown {
  if (text === undefined) return undefined
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
