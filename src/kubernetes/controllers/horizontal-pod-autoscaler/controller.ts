/**
 * The HorizontalPodAutoscaler controller (pkg/controller/podautoscaler). Every 15 seconds by default, it computes a replica count from the
 * metrics (proposals.ts, calculator.ts), stabilizes it (behavior.ts) and writes it to the target's scale subresource. A missing metrics API
 * is reported in conditions and events.
 */

import { rethrowInvariant } from '../../../base/assert.js'
import { messageOf } from '../../../base/errors.js'
import { isGateOn } from '../../api/gates/history.js'
import { conditionIs, setCondition } from '../../api/meta/conditions.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import { formatTime } from '../../api/meta/time.js'
import type { Scale } from '../../api/types/autoscaling-v1.js'
import type {
  HorizontalPodAutoscaler,
  HorizontalPodAutoscalerCondition,
  HorizontalPodAutoscalerStatus,
  MetricStatus,
} from '../../api/types/autoscaling-v2.js'
import { withCause } from '../../client/causes.js'
import type { Informer } from '../../client/informer.js'
import { type ApiObject, horizontalPodAutoscalers, keyOf, type ResourceType, resourceType } from '../../client/resources.js'
import { isConflict, isNotFound } from '../../client/status-error.js'
import { type Controller, type ControllerKit, enqueueSelf, type ReconcileResult } from '../framework/controller.js'
import { namespaceIndexes } from '../framework/dependent-handler.js'
import { resourceOfKind } from '../framework/scale-target.js'
import { type SelectedPods, watchSelectedPods } from '../framework/selected-pods.js'
import { type ConditionUpdate, normalizeReplicas, type ScaleHistory, withProposal, withScaleEvent } from './behavior.js'
import { horizontalPodAutoscalerDefinition } from './definition.js'
import { proposeFromAll } from './proposals.js'

const periodDefaultMs = 15_000
const scaleAttemptsMax = 5
const scaledToZero: ConditionUpdate = { status: 'True', reason: 'ScaledToZero', message: 'the HPA controller scaled the workload to zero' }
const notScaledToZero: ConditionUpdate = {
  status: 'False',
  reason: 'NotScaledToZero',
  message: 'the HPA controller did not scale the workload to zero',
}

interface State {
  readonly autoscalers: Informer<HorizontalPodAutoscaler>
  readonly pods: SelectedPods<HorizontalPodAutoscaler>
  readonly histories: Map<string, ScaleHistory>
  /** The label selector of each autoscaler's target. */
  readonly selectors: Map<string, string>
}

export const horizontalPodAutoscalerController: Controller = {
  name: horizontalPodAutoscalerDefinition.name,
  component: 'horizontal-pod-autoscaler',
  start(kit) {
    const autoscalers = kit.watch(horizontalPodAutoscalers)
    const state: State = {
      autoscalers,
      pods: watchSelectedPods(kit, autoscalers, ({ metadata }) => ({ namespace: metadata.namespace }), {
        indexes: namespaceIndexes,
        // Drop the large parts of the spec. Only resource requests are read.
        trim: ({ spec }) => {
          if (!spec) return
          delete spec.volumes
          delete spec.affinity
          delete spec.tolerations
          spec.containers = spec.containers.map(({ env: _env, volumeMounts: _mounts, command: _command, args: _args, ...kept }) => kept)
        },
      }),
      histories: new Map(),
      selectors: new Map(),
    }
    const self = enqueueSelf<HorizontalPodAutoscaler>(kit.queue)
    state.autoscalers.addHandler({
      ...self,
      // Ignore status updates, which would make the controller reconcile before its period has passed.
      update: (old, one) => (semanticallyEqual(old.spec, one.spec) ? undefined : self.update(old, one)),
    })
    return (key, kit) => reconcile(kit, state, key)
  },
}

async function reconcile(kit: ControllerKit, state: State, key: string): Promise<ReconcileResult | undefined> {
  const autoscaler = state.autoscalers.cache.get(key)
  if (!autoscaler) {
    kit.writes.forget(key)
    state.histories.delete(key)
    state.selectors.delete(key)
    return undefined
  }
  const status = await scale(kit, state, autoscaler)
  await updateStatus(kit, state, autoscaler, status)
  return { requeueAfterMs: kit.settings.autoscaling?.periodMs ?? periodDefaultMs }
}

/** Scales the target if needed, and returns the autoscaler's new status. */
async function scale(kit: ControllerKit, state: State, autoscaler: HorizontalPodAutoscaler): Promise<HorizontalPodAutoscalerStatus> {
  const { spec, metadata } = autoscaler
  const { namespace = '' } = metadata
  const { apiVersion = '', kind, name } = spec.scaleTargetRef
  const now = kit.now()
  let status: HorizontalPodAutoscalerStatus = { desiredReplicas: 0, ...autoscaler.status }
  const putCondition = (type: string, { status: is, reason, message }: ConditionUpdate): void => {
    const condition = { type, status: is, reason, message }
    const conditions = setCondition<HorizontalPodAutoscalerCondition>(status.conditions, condition, formatTime(now))
    status = { ...status, conditions: [...conditions] }
  }
  const warn = (reason: string, message: string) => kit.events.event(autoscaler, 'Warning', reason, message)

  let target: Scale & ApiObject
  let scales: ReturnType<typeof resourceType<Scale & ApiObject>>
  try {
    const { resource, group, version } = await resourceOfKind(kit.client, apiVersion, kind)
    scales = resourceType(group ? `${group}/${version}` : version, resource, 'Scale')
    target = await kit.client.get(scales, name, { namespace, subresource: 'scale' })
  } catch (error) {
    rethrowInvariant(error)
    const message = `the HPA controller was unable to get the target's current scale: ${messageOf(error)}`
    warn('FailedGetScale', messageOf(error))
    putCondition('AbleToScale', { status: 'False', reason: 'FailedGetScale', message })
    return status
  }
  const able = "the HPA controller was able to get the target's current scale"
  putCondition('AbleToScale', { status: 'True', reason: 'SucceededGetScale', message: able })
  const current = target.spec?.replicas ?? 0
  const { minReplicas = 1, maxReplicas } = spec
  const key = keyOf(autoscaler)
  const history = state.histories.get(key) ?? { proposals: [{ at: now, replicas: current }], changes: [] }
  state.histories.set(key, history)
  let currentMetrics: MetricStatus[] | undefined
  let desired = current
  let rescaleReason = ''
  const scalesToZero = isGateOn('HPAScaleToZero', kit.settings)
  if (isGateOn('HPAGeneration', kit.settings)) status = { ...status, observedGeneration: metadata.generation }
  if (current === 0 && !(scalesToZero && mayLeaveZero(autoscaler))) {
    const message = 'scaling is disabled since the replica count of the target is zero'
    putCondition('ScalingActive', { status: 'False', reason: 'ScalingDisabled', message })
  } else if (current > maxReplicas) [desired, rescaleReason] = [maxReplicas, 'Current number of replicas above Spec.MaxReplicas']
  else if (current > 0 && current < minReplicas)
    [desired, rescaleReason] = [minReplicas, 'Current number of replicas below Spec.MinReplicas']
  else {
    state.selectors.set(key, target.status?.selector ?? '')
    const selectors = new Map([...state.selectors].filter(([other]) => other.startsWith(`${namespace}/`)))
    await state.pods.listedFor(autoscaler)
    const result = await proposeFromAll({ kit, autoscaler, target, selectors, pods: state.pods.cache.byIndex('namespace', namespace) })
    currentMetrics = result.statuses
    putCondition('ScalingActive', result.active)
    if (result.replicas === undefined) {
      warn('FailedComputeMetricsReplicas', result.failure ?? '')
      return { ...status, currentReplicas: current, currentMetrics }
    }
    const size = normalizeReplicas(spec, history, current, result.replicas, now, kit.settings.autoscaling?.downscaleWindowMs)
    state.histories.set(key, withProposal(history, now, result.replicas))
    putCondition('AbleToScale', size.able)
    putCondition('ScalingLimited', size.limited)
    desired = size.replicas
    rescaleReason = result.replicas > current ? `${result.metric} above target` : 'All metrics below target'
    if (current === 0 && desired < minReplicas) desired = minReplicas
    if (current === 0 && result.replicas === 0) rescaleReason = 'Current number of replicas below Spec.MinReplicas'
  }
  status = { ...status, currentReplicas: current, desiredReplicas: desired, currentMetrics }
  if (desired === current) return status
  try {
    await updateScale(kit, scales, target, desired)
  } catch (error) {
    rethrowInvariant(error)
    warn('FailedRescale', `New size: ${desired}; reason: ${rescaleReason}; error: ${messageOf(error)}`)
    const message = `the HPA controller was unable to update the target scale: ${messageOf(error)}`
    putCondition('AbleToScale', { status: 'False', reason: 'FailedUpdateScale', message })
    return { ...status, desiredReplicas: autoscaler.status?.desiredReplicas ?? 0 }
  }
  kit.events.event(autoscaler, 'Normal', 'SuccessfulRescale', `New size: ${desired}; reason: ${rescaleReason}`)
  const done = `the HPA controller was able to update the target scale to ${desired}`
  putCondition('AbleToScale', { status: 'True', reason: 'SucceededRescale', message: done })
  if (scalesToZero) putCondition('ScaledToZero', desired === 0 ? scaledToZero : notScaledToZero)
  state.histories.set(key, withScaleEvent(state.histories.get(key) ?? history, spec.behavior, now, desired - current))
  return { ...status, lastScaleTime: formatTime(now) }
}

/** A target that a user scaled to zero stays there. One that the autoscaler scaled to zero needs a metric that does not come from pods. */
function mayLeaveZero({ spec, status }: HorizontalPodAutoscaler): boolean {
  const hasOwnMetric = (spec.metrics ?? []).some(({ type }) => type === 'Object' || type === 'External')
  return conditionIs(status?.conditions, 'ScaledToZero', 'True') && (hasOwnMetric || spec.minReplicas !== 0)
}

/** Retries conflicts: the target's own controller writes its status while the metrics are being fetched. */
async function updateScale(
  { client }: ControllerKit,
  scales: ResourceType<Scale & ApiObject>,
  target: Scale & ApiObject,
  replicas: number,
): Promise<void> {
  const options = { namespace: target.metadata.namespace ?? '', subresource: 'scale' }
  let latest = target
  for (let attempt = 1; ; attempt++)
    try {
      await withCause(client, { reason: `the autoscaler wanted ${replicas} replicas instead of ${target.spec?.replicas ?? 0}` }).update(
        scales,
        { ...latest, spec: { replicas } },
        options,
      )
      return
    } catch (error) {
      if (!isConflict(error) || attempt === scaleAttemptsMax) throw error
      latest = await client.get(scales, target.metadata.name, options)
    }
}

async function updateStatus(
  kit: ControllerKit,
  { autoscalers }: State,
  autoscaler: HorizontalPodAutoscaler,
  status: HorizontalPodAutoscalerStatus,
): Promise<void> {
  if (semanticallyEqual(autoscaler.status, status)) return
  try {
    const updated = await kit.client.updateStatus(horizontalPodAutoscalers, { ...autoscaler, status })
    kit.writes.wrote(keyOf(autoscaler), autoscalers, updated)
  } catch (error) {
    if (isNotFound(error)) return
    if (!isConflict(error)) kit.events.event(autoscaler, 'Warning', 'FailedUpdateStatus', messageOf(error))
    throw error
  }
}
