/** HorizontalPodAutoscaler: pkg/registry/autoscaling/horizontalpodautoscaler/strategy.go and the defaults of autoscaling/v1 and v2. */

import { cloneJson } from '../../../../base/records.js'
import { isGateOn } from '../../gates/history.js'
import type { Strategy } from '../../kind.js'
import type { KubeObject } from '../../meta/object.js'
import { autoscalerRow } from '../../printers/autoscaling.js'
import { tablePrinter } from '../../printers/cells.js'
import type { HorizontalPodAutoscaler as HorizontalPodAutoscalerV1 } from '../../types/autoscaling-v1.js'
import type { HorizontalPodAutoscaler, HPAScalingRules } from '../../types/autoscaling-v2.js'
import {
  validateHorizontalPodAutoscaler,
  validateHorizontalPodAutoscalerStatusUpdate,
  validateHorizontalPodAutoscalerUpdate,
} from '../../validation/autoscaling/horizontal-pod-autoscaler.js'
import { same } from '../../validation/checks.js'
import { autoscalerFromV1, autoscalerToV1, currentMetricsAnnotation, defaultCpuUtilization, withoutFieldAnnotations } from './conversion.js'

const periodSeconds = 15

export const horizontalPodAutoscalerStrategy: Strategy<HorizontalPodAutoscaler> = {
  applyDefaults: defaultAutoscaler,
  validate: validateHorizontalPodAutoscaler,
  validateUpdate: (object, old, _warn, gates) => validateHorizontalPodAutoscalerUpdate(object, old, gates),
  withGates: (gates) => (isGateOn('HPAGeneration', gates) ? { hasGeneration: true } : {}),
  validateStatusUpdate: validateHorizontalPodAutoscalerStatusUpdate,
  ...tablePrinter('HorizontalPodAutoscaler', autoscalerRow),
}

/**
 * The v1 statuses whose metrics annotation was derived by defaulting. The field manager must see that annotation. Storage must not,
 * because it has an `averageValue` of 0 that the client never sent.
 */
const sentWithoutMetrics = new WeakSet<object>()

/** autoscaling/v1 has only a CPU target and no behavior. Its objects are converted to v2 for defaulting and validation. */
export const horizontalPodAutoscalerV1Strategy: Strategy<HorizontalPodAutoscalerV1> = {
  validate: (object, gates) => validateHorizontalPodAutoscaler(toV2(object), gates),
  validateUpdate: (object, old, _warn, gates) => validateHorizontalPodAutoscalerUpdate(toV2(object), toV2(old), gates),
  withGates: (gates) => (isGateOn('HPAGeneration', gates) ? { hasGeneration: 'uncounted' } : {}),
  validateStatusUpdate: validateHorizontalPodAutoscalerStatusUpdate,
  applyDefaults: (object) => {
    const autoscaler = toV2(object)
    if (object.spec) autoscaler.spec.minReplicas ??= 1
    const hasMetrics = object.metadata.annotations?.[currentMetricsAnnotation] !== undefined
    assignFromV2(object, { ...autoscaler })
    if (!hasMetrics && object.status) sentWithoutMetrics.add(object.status)
  },
  prepareForCreate: (object) => assignFromV2(object, { ...toV2(object), status: {} }),
  prepareForUpdate: (object, old, gates) => {
    const autoscaler = toV2(object)
    const before = toV2(old)
    assignFromV2(object, { ...autoscaler, status: before.status })
    // Part of the spec is in annotations, so the change is found in v2.
    if (isGateOn('HPAGeneration', gates) && !same(autoscaler.spec, before.spec))
      object.metadata.generation = (old.metadata.generation ?? 0) + 1
  },
  prepareForStatusUpdate: (object, old) => {
    const isDerived = object.status && sentWithoutMetrics.has(object.status)
    assignFromV2(object, { ...toV2(object), spec: toV2(old).spec })
    if (isDerived) delete object.metadata.annotations?.[currentMetricsAnnotation]
  },
  ...tablePrinter('HorizontalPodAutoscaler', (object, now) => autoscalerRow(toV2(object), now)),
}

const toV2 = (object: HorizontalPodAutoscalerV1): HorizontalPodAutoscaler => autoscalerFromV1({ ...object })

/** Overwrites a v1 object with the conversion of a v2 object. */
function assignFromV2(object: HorizontalPodAutoscalerV1, autoscaler: KubeObject): void {
  const { metadata, spec, status } = autoscalerToV1(cloneJson(autoscaler))
  Object.assign(object, { metadata, spec, status })
}

/** Applies the defaults of autoscaling/v2. Conversion from v1 applies them too. */
export function defaultAutoscaler({ metadata, spec }: HorizontalPodAutoscaler): void {
  if (metadata?.annotations) metadata.annotations = withoutFieldAnnotations(metadata.annotations)
  if (!spec) return
  spec.minReplicas ??= 1
  if (!spec.metrics?.length)
    spec.metrics = [
      { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: defaultCpuUtilization } } },
    ]
  if (!spec.behavior) return
  const percent = { type: 'Percent', value: 100, periodSeconds }
  spec.behavior.scaleUp = withDefaults(spec.behavior.scaleUp, {
    stabilizationWindowSeconds: 0,
    selectPolicy: 'Max',
    policies: [{ type: 'Pods', value: 4, periodSeconds }, { ...percent }],
  })
  // The default scale-down stabilization window is a controller option, so it stays unset here.
  spec.behavior.scaleDown = withDefaults(spec.behavior.scaleDown, { selectPolicy: 'Max', policies: [percent] })
}

function withDefaults(rules: HPAScalingRules | undefined, defaults: HPAScalingRules): HPAScalingRules {
  const given = Object.entries(rules ?? {}).filter(([, value]) => value !== undefined)
  return { ...defaults, ...Object.fromEntries(given) }
}
