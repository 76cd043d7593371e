/**
 * Converts HorizontalPodAutoscaler between autoscaling/v1 and autoscaling/v2, like pkg/apis/autoscaling/v1/conversion.go. Fields that v1
 * lacks are stored as JSON in annotations, so a round trip loses nothing.
 */
import type { KubeObject } from '../../meta/object.js'
import type { HorizontalPodAutoscaler } from '../../types/autoscaling-v2.js'

const metricsAnnotation = 'autoscaling.alpha.kubernetes.io/metrics'
const currentMetricsAnnotation = 'autoscaling.alpha.kubernetes.io/current-metrics'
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
  if (others.length > 0) annotations[metricsAnnotation] = JSON.stringify(others.map((metric) => metricToV1(metric, 'target', 'target')))
  const currentCpu = currentMetrics.find(
    (metric) =>
      metric.type === 'Resource' &&
      dig(metric, 'resource', 'name') === 'cpu' &&
      dig(metric, 'resource', 'current', 'averageUtilization') !== undefined,
  )
  if (currentCpu) status.currentCPUUtilizationPercentage = dig(currentCpu, 'resource', 'current', 'averageUtilization')
  if (currentMetrics.length > 0)
    annotations[currentMetricsAnnotation] = JSON.stringify(currentMetrics.map((metric) => metricToV1(metric, 'current', 'current')))
  if (conditions.length > 0) annotations[conditionsAnnotation] = JSON.stringify(conditions)
  if (behavior !== undefined) annotations[behaviorAnnotation] = JSON.stringify(behaviorToV1(behavior as Fields))
  return buildVersion(object, 'autoscaling/v1', annotations, spec, status)
}

/** Converts v1 to v2. The result shares data with the argument. */
export function autoscalerFromV1(object: KubeObject): KubeObject & HorizontalPodAutoscaler {
  const { targetCPUUtilizationPercentage, ...spec } = { ...(object.spec as Fields) }
  const { currentCPUUtilizationPercentage, ...status } = { ...(object.status as Fields) }
  const held = object.metadata.annotations ?? {}
  const metrics = (parseAnnotation(held[metricsAnnotation]) ?? []).map((metric) => metricFromV1(metric, 'target', 'target'))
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
  const currentMetrics = parseAnnotation(held[currentMetricsAnnotation])?.map((metric) => metricFromV1(metric, 'current', 'current'))
  if (currentMetrics) status.currentMetrics = currentMetrics
  else if (currentCPUUtilizationPercentage !== undefined)
    status.currentMetrics = [
      { type: 'Resource', resource: { name: 'cpu', current: { averageUtilization: currentCPUUtilizationPercentage } } },
    ]
  const conditions = parseAnnotation(held[conditionsAnnotation])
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

/**
 * Converts a v2 metric or metric status to v1's flat fields. `from` is the v2 field to read, and `prefix` is the prefix of the v1 field
 * names.
 */
function metricToV1(metric: Fields, from: 'target' | 'current', prefix: 'target' | 'current'): Fields {
  const { type } = metric
  const source = memberOf(metric)
  const amount = (source[from] ?? {}) as Fields
  const named = source.metric as Fields | undefined
  // The annotation has the order of Go's fields.
  const flat = omitUndefined({
    name: source.name,
    target: source.describedObject,
    metricName: named?.name,
    metricSelector: type === 'External' ? named?.selector : undefined,
    [`${prefix}Value`]: type === 'Object' || type === 'External' ? (amount.value ?? zeroOf(type, prefix, 'value')) : undefined,
    [`${prefix}AverageUtilization`]: named ? undefined : amount.averageUtilization,
    [`${prefix}AverageValue`]: type === 'Object' ? undefined : (amount.averageValue ?? zeroOf(type, prefix, 'averageValue')),
    selector: type === 'External' ? undefined : named?.selector,
    averageValue: type === 'Object' ? amount.averageValue : undefined,
    container: source.container,
  })
  return { type, [memberName(type)]: flat }
}

/** Returns '0' for the quantities that are not pointers in v1, and so are always present. */
function zeroOf(type: unknown, prefix: 'target' | 'current', amount: 'value' | 'averageValue'): '0' | undefined {
  const [value, average] =
    prefix === 'target'
      ? [['Object'], ['Pods']]
      : [
          ['Object', 'External'],
          ['Pods', 'Resource', 'ContainerResource'],
        ]
  return (amount === 'value' ? value : average)?.includes(String(type)) ? '0' : undefined
}

function metricFromV1(metric: Fields, to: 'target' | 'current', prefix: 'target' | 'current'): Fields {
  const { type } = metric
  const flat = memberOf(metric)
  const averageValue = flat[type === 'Object' ? 'averageValue' : `${prefix}AverageValue`] ?? zeroOf(type, prefix, 'averageValue')
  const given = flat[`${prefix}Value`] ?? zeroOf(type, prefix, 'value')
  const value = type === 'Object' && averageValue !== undefined && given === '0' ? undefined : given
  const averageUtilization = flat[`${prefix}AverageUtilization`]
  const kindOfTarget = averageUtilization !== undefined ? 'Utilization' : averageValue !== undefined ? 'AverageValue' : 'Value'
  const selector = flat.metricSelector ?? flat.selector
  return {
    type,
    [memberName(type)]: omitUndefined({
      name: flat.name,
      container: flat.container,
      describedObject: flat.target,
      metric: flat.metricName === undefined ? undefined : omitUndefined({ name: flat.metricName, selector }),
      [to]: omitUndefined({ type: to === 'target' ? kindOfTarget : undefined, value, averageValue, averageUtilization }),
    }),
  }
}

function memberName(type: unknown): string {
  const text = String(type)
  return text.slice(0, 1).toLowerCase() + text.slice(1)
}
function memberOf(metric: Fields): Fields {
  return (metric[memberName(metric.type)] ?? {}) as Fields
}
function omitUndefined(fields: Fields): Fields {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined))
}
function dig(value: unknown, ...path: readonly string[]): unknown {
  return path.reduce<unknown>((at, name) => (typeof at === 'object' && at !== null ? (at as Fields)[name] : undefined), value)
}

/** Parses an annotation. Invalid JSON is treated as absent. */
function parseAnnotation(text: string | undefined): Fields[] | undefined {
  if (text === undefined) return undefined
  try {
    return JSON.parse(text) as Fields[]
  } catch {
    return undefined
  }
}
