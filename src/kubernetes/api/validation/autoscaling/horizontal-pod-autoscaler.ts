/** Validates autoscaling/v2 HorizontalPodAutoscalers. v1 objects are converted first. Metrics are validated in metrics.ts. */
import { type Gates, isGateOn } from '../../gates/history.js'
import type { HorizontalPodAutoscaler, HorizontalPodAutoscalerSpec, HPAScalingPolicy, HPAScalingRules } from '../../types/autoscaling-v2.js'
import { each, nonNegative, oneOf, quantityOf, validateKubeFinalizers } from '../checks.js'
import { type FieldError, type FieldPath, field, invalid, required } from '../field-path.js'
import { type ReferenceRules, validateMetrics, validateObjectReference, versionError } from './metrics.js'

const specOf = (object: HorizontalPodAutoscaler): Partial<HorizontalPodAutoscalerSpec> => object.spec ?? {}
/** A new scale target must name an API group, unless it is a ReplicationController, the only scalable core kind. */
const newTarget = ({ scaleTargetRef: target }: Partial<HorizontalPodAutoscalerSpec>): ReferenceRules => ({
  allowInvalidApiVersion: false,
  allowCoreGroup: target?.kind === 'ReplicationController',
})

const leastReplicas = (gates: Gates): number => (isGateOn('HPAScaleToZero', gates) ? 0 : 1)

export function validateHorizontalPodAutoscaler(object: HorizontalPodAutoscaler, gates: Gates): FieldError[] {
  const given = specOf(object)
  const rules = { target: newTarget(given), metrics: { allowInvalidApiVersion: false, allowCoreGroup: true } }
  return [...validateKubeFinalizers(object.metadata), ...validateSpec(given, field('spec'), rules, leastReplicas(gates))]
}

/** An update may keep an invalid apiVersion and a minReplicas of 0. */
export function validateHorizontalPodAutoscalerUpdate(
  object: HorizontalPodAutoscaler,
  before: HorizontalPodAutoscaler,
  gates: Gates,
): FieldError[] {
  const given = specOf(object)
  const old = specOf(before)
  const current = given.scaleTargetRef
  const previous = old.scaleTargetRef
  const keepsTarget = (current?.apiVersion ?? '') === (previous?.apiVersion ?? '') && current?.kind === previous?.kind
  const odd = (apiVersion: string | undefined): boolean => versionError(apiVersion ?? '', true) !== undefined
  const rules = {
    target: keepsTarget ? { allowInvalidApiVersion: true, allowCoreGroup: true } : newTarget(given),
    metrics: {
      allowInvalidApiVersion: (old.metrics ?? []).some(({ object: source }) => odd(source?.describedObject?.apiVersion)),
      allowCoreGroup: true,
    },
  }
  return [
    ...validateKubeFinalizers(object.metadata),
    ...validateSpec(given, field('spec'), rules, old.minReplicas === 0 ? 0 : leastReplicas(gates)),
  ]
}

export function validateHorizontalPodAutoscalerStatusUpdate(object: HorizontalPodAutoscaler): FieldError[] {
  const { status } = object
  return [
    ...validateKubeFinalizers(object.metadata),
    ...(['currentReplicas', 'desiredReplicas'] as const).flatMap((name) => nonNegative(status?.[name], field('status', name))),
  ]
}

interface Rules {
  readonly target: ReferenceRules
  readonly metrics: ReferenceRules
}

function validateSpec(spec: Partial<HorizontalPodAutoscalerSpec>, path: FieldPath, rules: Rules, least: number): FieldError[] {
  const { minReplicas: min, maxReplicas: max = 0, scaleTargetRef, behavior } = spec
  const errors: FieldError[] = []
  if (min !== undefined && min < least) errors.push(invalid(path.child('minReplicas'), min, `must be greater than or equal to ${least}`))
  if (max === 0) errors.push(required(path.child('maxReplicas'), 'must be set and greater than 0'))
  if (max < 0) errors.push(invalid(path.child('maxReplicas'), max, 'must be greater than or equal to 1'))
  if (min !== undefined && max < min) errors.push(invalid(path.child('maxReplicas'), max, 'must be greater than or equal to `minReplicas`'))
  return [
    ...errors,
    ...validateObjectReference(scaleTargetRef ?? { kind: '', name: '' }, path.child('scaleTargetRef'), rules.target),
    ...validateMetrics(spec.metrics, path.child('metrics'), min, rules.metrics),
    ...validateScalingRules(behavior?.scaleUp, path.child('behavior', 'scaleUp')),
    ...validateScalingRules(behavior?.scaleDown, path.child('behavior', 'scaleDown')),
  ]
}

const windowSecondsMax = 3600
const periodSecondsMax = 1800

function validateScalingRules(rules: HPAScalingRules | undefined, path: FieldPath): FieldError[] {
  if (!rules) return []
  const { stabilizationWindowSeconds: seconds, selectPolicy, policies, tolerance } = rules
  const at = path.child('stabilizationWindowSeconds')
  const errors: FieldError[] = []
  if (seconds !== undefined && seconds < 0) errors.push(invalid(at, seconds, 'must be greater than or equal to zero'))
  if (seconds !== undefined && seconds > windowSecondsMax)
    errors.push(invalid(at, seconds, `must be less than or equal to ${windowSecondsMax}`))
  if (selectPolicy !== undefined) errors.push(...oneOf(selectPolicy, path.child('selectPolicy'), ['Disabled', 'Max', 'Min']))
  if (!policies?.length) errors.push(required(path.child('policies'), 'must specify at least one Policy'))
  errors.push(...each(policies, path.child('policies'), validateScalingPolicy))
  if (tolerance !== undefined && quantityOf(tolerance).sign() < 0)
    errors.push(invalid(path.child('tolerance'), tolerance, 'must be greater than or equal to 0'))
  return errors
}

function validateScalingPolicy({ type, value = 0, periodSeconds = 0 }: HPAScalingPolicy, path: FieldPath): FieldError[] {
  const at = path.child('periodSeconds')
  return [
    ...oneOf(type, path.child('type'), ['Percent', 'Pods']),
    ...(value <= 0 ? [invalid(path.child('value'), value, 'must be greater than zero')] : []),
    ...(periodSeconds <= 0 ? [invalid(at, periodSeconds, 'must be greater than zero')] : []),
    ...(periodSeconds > periodSecondsMax ? [invalid(at, periodSeconds, `must be less than or equal to ${periodSecondsMax}`)] : []),
  ]
}
