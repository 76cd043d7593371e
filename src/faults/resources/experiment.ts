/**
 * Converts a chaos object to a plan, and a run's progress to a status in Chaos Mesh's format (ChaosStatus in api/v1alpha1/common_types.go).
 * There is no I/O here: controller.ts does that.
 */

import { planGroup, rightsAnnotation } from '../../kubernetes/api/chaos-rights.js'
import type { ApiObject } from '../../kubernetes/client/resources.js'
import { faultCatalog } from '../catalog.js'
import { inClusterUses } from '../in-cluster.js'
import { planOfChaosMesh } from '../mesh/chaos-mesh.js'
import { checkWrittenResources } from '../mesh/mistakes.js'
import { checkWrittenPlan, isPrintedPlan } from '../plan/mistakes.js'
import { checkSettingsHaveEffect, parsePlan } from '../plan/parse-plan.js'
import type { Plan } from '../plan/plan.js'
import { refusePlan, unlessInvalid } from '../plan/plan-reader.js'
import type { ChaosEvent, ChaosResult } from '../result.js'
import { show } from '../verdicts/report/parts.js'

export interface ChaosObject extends ApiObject {
  spec?: unknown
  status?: ChaosStatus
}

type ConditionType = 'Selected' | 'AllInjected' | 'AllRecovered' | 'Paused'

interface ChaosCondition {
  type: ConditionType
  status: 'True' | 'False'
  reason?: string
  message?: string
}

/** The injection state of one target. */
export interface ChaosRecord {
  /** An actor's name, or a pod's `namespace/name`. */
  id: string
  selectorKey: string
  phase: 'Injected' | 'Not Injected'
  injectedCount: number
  recoveredCount: number
}

export interface ChaosStatus {
  conditions: ChaosCondition[]
  experiment: { desiredPhase: 'Run' | 'Stop'; containerRecords: ChaosRecord[] }
  /** The metadata.generation that this status describes. */
  observedGeneration?: number
  /** Set when a ChaosPlan has finished. */
  verdict?: {
    outcome: string
    within: string
    reasons: string[]
    warnings: string[]
    worse: string[]
    notChecked: string[]
    lost: number
    acknowledged: number
    deaths: number
    longestRecoveryMs: number
  }
}

/** `kubectl annotate podchaos x experiment.chaos-mesh.org/pause=true` heals the faults until the annotation is removed. */
const pauseAnnotation = 'experiment.chaos-mesh.org/pause'
/** A fault without a duration lasts until its object is deleted, up to the maximum length of a plan. */
const openEndMs = 86_400_000

export const isPaused = ({ metadata }: ApiObject): boolean => metadata.annotations?.[pauseAnnotation] === 'true'

/** Reports whether the object's writer is not a cluster administrator. */
export const isRestricted = ({ metadata }: ApiObject): boolean => metadata.annotations?.[rightsAnnotation] !== undefined

export interface ObjectPlan {
  readonly plan: Plan
  /** Whether the write workload runs during the plan. */
  readonly writes: boolean
  /** For a Chaos Mesh object: the field that each step comes from, by the step's name. */
  readonly sources: ReadonlyMap<string, string>
}

/** Throws code 'InvalidPlan'. */
export function planOf(object: ChaosObject): ObjectPlan {
  const sources = new Map<string, string>()
  const { apiVersion, kind, metadata, spec } = object
  // Fault ids start with the plan's name, so it must be unique.
  const name = `${kind.toLowerCase()}/${metadata.namespace ?? ''}/${metadata.name}`
  const seed = metadata.uid ?? name
  if (apiVersion.startsWith(`${planGroup}/`)) {
    const { workload = !isRestricted(object), ...rest } = (spec ?? {}) as { workload?: unknown }
    return { plan: confined(parsePlan({ seed, ...rest, name }), metadata.namespace), writes: workload !== false, sources }
  }
  const input = planOfChaosMesh(
    [{ apiVersion, kind, metadata: { name: metadata.name, namespace: metadata.namespace }, spec: spec ?? {} }],
    { openEndMs, namesArePods: isRestricted(object), onStep: (step, path) => sources.set(step.name, path.replace('documents[0].', '')) },
  ) as object
  return { plan: parsePlan({ ...input, name, seed }), writes: false, sources }
}

/**
 * Throws code 'InvalidPlan' for the mistakes that planOf() accepts. The API server calls it when a spec is written, so an object that an
 * earlier release stored keeps its meaning. Other problems are reported in the object's status.
 */
export function checkWrittenObject(object: ChaosObject): void {
  if (!object.apiVersion.startsWith(`${planGroup}/`)) return checkWrittenResources([object])
  checkWrittenPlan(object.spec)
  const plan = isPrintedPlan(object.spec) ? undefined : unlessInvalid(() => planOf(object).plan)
  if (plan) checkSettingsHaveEffect(plan)
}

/** These limits apply to every writer. rights.ts has those that depend on the writer. */
function confined(plan: Plan, own: string | undefined): Plan {
  for (const [i, { pod }] of (plan.clients ?? []).entries())
    if (!pod) refusePlan(`clients[${i}].pod`, 'is missing: a ChaosPlan resource cannot run a client on the host')
  for (const { path, namespace } of inClusterUses(plan))
    if (namespace !== own)
      refusePlan(path, `is in the namespace ${show(namespace)}, but a ChaosPlan resource can use only its own, ${show(own)}`)
  return plan
}

/** Tracks a run's progress from its events. */
export class Progress {
  readonly #plan: Plan
  readonly #records = new Map<string, ChaosRecord>()
  readonly #open = new Map<string, readonly string[]>()
  readonly #begun = new Set<string>()
  /** The name of a step that matched no target when it was injected. */
  #missed = ''
  /** True once all faults are healed and no more will be injected. */
  healed = false

  constructor(plan: Plan) {
    this.#plan = plan
  }

  take(event: ChaosEvent): void {
    switch (event.type) {
      case 'injected':
        this.#begun.add(event.step)
        if (event.actors.length === 0) this.#missed = event.step
        else if (this.#missed === event.step) this.#missed = ''
        this.#open.set(event.id, event.actors)
        for (const actor of event.actors) {
          const record = this.#record(actor)
          record.injectedCount++
          record.phase = 'Injected'
        }
        return
      case 'healed': {
        const step = this.#plan.steps.find(({ name }) => name === event.step)
        const actors = this.#open.get(event.id) ?? []
        this.#open.delete(event.id)
        // A one-shot fault has nothing to recover from.
        if (step && !faultCatalog[step.fault.type].lasts) return
        for (const actor of actors) {
          const record = this.#record(actor)
          record.recoveredCount++
          if (![...this.#open.values()].some((others) => others.includes(actor))) record.phase = 'Not Injected'
        }
        return
      }
      case 'phase':
        if (event.phase === 'healed') this.healed = true
    }
  }

  #record(id: string): ChaosRecord {
    const known = this.#records.get(id)
    if (known) return known
    const record: ChaosRecord = { id, selectorKey: '.', phase: 'Not Injected', injectedCount: 0, recoveredCount: 0 }
    this.#records.set(id, record)
    return record
  }

  /** Returns the object's status. Pass `result` once the run has finished. */
  status({ paused, result }: { readonly paused: boolean; readonly result?: ChaosResult | undefined }): ChaosStatus {
    const records = [...this.#records.values()].map((record) => ({ ...record }))
    const lasting = this.#plan.steps.some(({ fault }) => faultCatalog[fault.type].lasts)
    const all = this.#begun.size === this.#plan.steps.length && this.#missed === ''
    const over = result !== undefined || this.healed
    const nobody = this.#missed === '' ? {} : { reason: 'NobodySelected', message: `${this.#missed}: nothing matched at injection time` }
    return {
      conditions: [
        { type: 'Selected', status: this.#missed === '' ? 'True' : 'False', ...nobody },
        { type: 'AllInjected', status: all && !paused && !(over && lasting) ? 'True' : 'False' },
        { type: 'AllRecovered', status: paused || over ? 'True' : 'False' },
        { type: 'Paused', status: paused ? 'True' : 'False' },
      ],
      experiment: { desiredPhase: paused || over ? 'Stop' : 'Run', containerRecords: records },
      ...(result && this.#plan.name.startsWith('chaosplan/') && !paused ? { verdict: verdictOf(result) } : {}),
    }
  }
}

function verdictOf({
  verdict,
  workload,
  recoveries,
  warnings = [],
  worse = [],
  notChecked = [],
}: ChaosResult): NonNullable<ChaosStatus['verdict']> {
  return {
    outcome: verdict.outcome,
    within: verdict.within,
    reasons: [...verdict.reasons],
    warnings: [...warnings],
    worse: [...worse],
    notChecked: [...notChecked],
    lost: workload?.lost.length ?? 0,
    acknowledged: workload?.acknowledged ?? 0,
    deaths: recoveries.length,
    longestRecoveryMs: Math.round(Math.max(0, ...recoveries.map(({ ms }) => ms ?? 0))),
  }
}

/** Returns the status of an object whose spec cannot be executed. */
export function refusedStatus(message: string): ChaosStatus {
  return {
    conditions: [
      { type: 'Selected', status: 'False', reason: 'InvalidSpec', message },
      { type: 'AllInjected', status: 'False', reason: 'InvalidSpec', message },
      { type: 'AllRecovered', status: 'True' },
      { type: 'Paused', status: 'False' },
    ],
    experiment: { desiredPhase: 'Stop', containerRecords: [] },
  }
}

/** The status of an object that `troupe chaos heal` has stopped. */
export function healedStatus(): ChaosStatus {
  return {
    conditions: [
      { type: 'AllInjected', status: 'False' },
      { type: 'AllRecovered', status: 'True', reason: 'Healed', message: 'Stopped by "troupe chaos heal"' },
      { type: 'Paused', status: 'False' },
    ],
    experiment: { desiredPhase: 'Stop', containerRecords: [] },
  }
}

/** Reports whether the status shows a finished run of this generation, so that a restarted cluster does not run it again. */
export function isOver({ status, metadata }: ChaosObject): boolean {
  if (!status || status.observedGeneration !== metadata.generation) return false
  const paused = status.conditions.some(({ type, status }) => type === 'Paused' && status === 'True')
  return status.experiment.desiredPhase === 'Stop' && !paused
}
