/**
 * The HorizontalPodAutoscaler controller (pkg/controller/podautoscaler): every quarter of a minute each target's size is proposed from
 * its metrics (proposals.ts, calculator.ts), steadied (behavior.ts) and set through the scale subresource. Where no metrics API is
 * served, conditions and events say so.
 */
import { setCondition } from '../../api/meta/conditions.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import type { Scale } from '../../api/types/autoscaling-v1.js'
import type {
  HorizontalPodAutoscaler,
  HorizontalPodAutoscalerCondition,
  HorizontalPodAutoscalerStatus,
  MetricStatus,
} from '../../api/types/autoscaling-v2.js'
import type { Pod } from '../../api/types/core-v1.js'
import { messageOf } from '../../base/errors.js'
import type { Informer } from '../../client/informer.js'
import {
  type ApiObject,
  horizontalPodAutoscalers,
  keyOf,
  pods as podsResource,
  type ResourceType,
  resourceType,
} from '../../client/resources.js'
import { isConflict, isNotFound } from '../../client/status-error.js'
import { formatTime } from '../../client/time.js'
import { type Controller, type ControllerKit, enqueueSelf, type Settled } from '../framework/controller.js'
import { namespaceIndexes } from '../framework/dependent-handler.js'
import { resourceOfKind } from '../framework/scale-target.js'
import { type Finding, type Memory, remember, sizeOf } from './behavior.js'
import { proposeFromAll } from './proposals.js'

const periodUsualMs = 15_000
const scaleAttemptsMax = 5

interface State {
  readonly autoscalers: Informer<HorizontalPodAutoscaler>
  readonly pods: Informer<Pod>
  readonly memories: Map<string, Memory>
  /** The label selector of each autoscaler's target. */
  readonly selectors: Map<string, string>
}

export const horizontalPodAutoscalerController: Controller = {
  name: 'horizontal-pod-autoscaler-controller',
  component: 'horizontal-pod-autoscaler',
  start(kit) {
    const state: State = {
      autoscalers: kit.watch(horizontalPodAutoscalers),
      pods: kit.watch(podsResource, {
        indexes: namespaceIndexes,
        // Of what they run, only what it requests is of interest.
        trim: ({ spec }) => {
          if (!spec) return
          delete spec.volumes
          delete spec.affinity
          delete spec.tolerations
          for (const container of spec.containers)
            for (const field of ['env', 'volumeMounts', 'command', 'args'] as const) delete container[field]
        },
      }),
      memories: new Map(),
      selectors: new Map(),
    }
    const self = enqueueSelf<HorizontalPodAutoscaler>(kit.queue)
    state.autoscalers.addHandler({
      ...self,
      // Its own reports are no reason to look again before the time has come.
      update: (old, one) => (semanticallyEqual(old.spec, one.spec) ? undefined : self.update(old, one)),
    })
    return (key) => reconcile(kit, state, key)
  },
}

async function reconcile(kit: ControllerKit, state: State, key: string): Promise<Settled | undefined> {
  const autoscaler = state.autoscalers.cache.get(key)
  if (!autoscaler) {
    kit.writes.forget(key)
    state.memories.delete(key)
    state.selectors.delete(key)
    return undefined
  }
  const status = await scale(kit, state, autoscaler)
  await report(kit, state, autoscaler, status)
  return { againAfterMs: kit.settings.autoscaling?.periodMs ?? periodUsualMs }
}

/** One look at a target, and its status after it. */
async function scale(kit: ControllerKit, state: State, autoscaler: HorizontalPodAutoscaler): Promise<HorizontalPodAutoscalerStatus> {
  const { spec, metadata } = autoscaler
  const { namespace = '' } = metadata
  const { apiVersion = '', kind, name } = spec.scaleTargetRef
  const now = kit.now()
  let status: HorizontalPodAutoscalerStatus = { desiredReplicas: 0, ...autoscaler.status }
  const say = (type: string, { status: is, reason, message }: Finding): void => {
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
    const message = `the HPA controller was unable to get the target's current scale: ${messageOf(error)}`
    warn('FailedGetScale', messageOf(error))
    say('AbleToScale', { status: 'False', reason: 'FailedGetScale', message })
    return status
  }
  const able = "the HPA controller was able to get the target's current scale"
  say('AbleToScale', { status: 'True', reason: 'SucceededGetScale', message: able })
  const current = target.spec?.replicas ?? 0
  const { minReplicas = 1, maxReplicas } = spec
  const key = keyOf(autoscaler)
  const memory = state.memories.get(key) ?? { proposals: [{ at: now, replicas: current }], changes: [] }
  state.memories.set(key, memory)
  let currentMetrics: MetricStatus[] | undefined
  let desired = current
  let why = ''
  if (current === 0) {
    const message = 'scaling is disabled since the replica count of the target is zero'
    say('ScalingActive', { status: 'False', reason: 'ScalingDisabled', message })
  } else if (current > maxReplicas) [desired, why] = [maxReplicas, 'Current number of replicas above Spec.MaxReplicas']
  else if (current < minReplicas) [desired, why] = [minReplicas, 'Current number of replicas below Spec.MinReplicas']
  else {
    state.selectors.set(key, target.status?.selector ?? '')
    const selectors = new Map([...state.selectors].filter(([other]) => other.startsWith(`${namespace}/`)))
    const result = await proposeFromAll({ kit, autoscaler, target, selectors, pods: state.pods.cache.byIndex('namespace', namespace) })
    currentMetrics = result.statuses
    say('ScalingActive', result.active)
    if (result.replicas === undefined) {
      warn('FailedComputeMetricsReplicas', result.failure ?? '')
      return { ...status, currentReplicas: current, currentMetrics }
    }
    const size = sizeOf(spec, memory, current, result.replicas, now, kit.settings.autoscaling?.downscaleWindowMs)
    state.memories.set(key, remember(memory, now, { proposals: [{ at: now, replicas: result.replicas }] }))
    say('AbleToScale', size.able)
    say('ScalingLimited', size.limited)
    desired = size.replicas
    why = result.replicas > current ? `${result.metric} above target` : 'All metrics below target'
  }
  status = { ...status, currentReplicas: current, desiredReplicas: desired, currentMetrics }
  if (desired === current) return status
  try {
    await updateScale(kit, scales, target, desired)
  } catch (error) {
    warn('FailedRescale', `New size: ${desired}; reason: ${why}; error: ${messageOf(error)}`)
    const message = `the HPA controller was unable to update the target scale: ${messageOf(error)}`
    say('AbleToScale', { status: 'False', reason: 'FailedUpdateScale', message })
    return { ...status, desiredReplicas: autoscaler.status?.desiredReplicas ?? 0 }
  }
  kit.events.event(autoscaler, 'Normal', 'SuccessfulRescale', `New size: ${desired}; reason: ${why}`)
  const done = `the HPA controller was able to update the target scale to ${desired}`
  say('AbleToScale', { status: 'True', reason: 'SucceededRescale', message: done })
  state.memories.set(key, remember(state.memories.get(key) ?? memory, now, { changes: [{ at: now, by: desired - current }] }))
  return { ...status, lastScaleTime: formatTime(now) }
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
      await client.update(scales, { ...latest, spec: { replicas } }, options)
      return
    } catch (error) {
      if (!isConflict(error) || attempt === scaleAttemptsMax) throw error
      latest = await client.get(scales, target.metadata.name, options)
    }
}

async function report(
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
