/**
 * One object of a chaos kind: the plan that it means, and the status that tells how it goes, in Chaos Mesh's words
 * (api/v1alpha1/common_types.go: ChaosStatus). Functions of their arguments; controller.ts carries them out.
 */
import type { ApiObject } from '../../client/resources.js'
import { catalogue } from '../catalogue.js'
import { planOfChaosMesh } from '../chaos-mesh.js'
import { parsePlan } from '../parse-plan.js'
import type { Plan } from '../plan.js'
import type { ChaosEvent, ChaosResult } from '../result.js'
import { planGroup } from './definitions.js'

export interface ChaosObject extends ApiObject {
  spec?: unknown
  status?: ChaosStatus
}

export type ConditionType = 'Selected' | 'AllInjected' | 'AllRecovered' | 'Paused'

export interface ChaosCondition {
  type: ConditionType
  status: 'True' | 'False'
  reason?: string
  message?: string
}

/** One actor that a fault of the object is, or was, in force on. */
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
  /** metadata.generation of the spec that this is the status of. */
  observedGeneration?: number
  /** Of a ChaosPlan that is over. */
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

/** `kubectl annotate podchaos x experiment.chaos-mesh.org/pause=true` heals it until the annotation goes. */
const pauseAnnotation = 'experiment.chaos-mesh.org/pause'
/** A fault without a duration stays until its object goes; no longer than a plan can be. */
const openEndMs = 86_400_000

export const isPaused = ({ metadata }: ApiObject): boolean => metadata.annotations?.[pauseAnnotation] === 'true'

/** The plan that an object means, and whether a client writes while it goes on. Throws code 'InvalidPlan'. */
export function planOf(object: ChaosObject): { readonly plan: Plan; readonly writes: boolean } {
  const { apiVersion, kind, metadata, spec } = object
  // Faults are told apart by their plan's name.
  const name = `${kind.toLowerCase()}/${metadata.namespace ?? ''}/${metadata.name}`
  const seed = metadata.uid ?? name
  if (apiVersion.startsWith(`${planGroup}/`)) {
    const { workload = true, ...rest } = (spec ?? {}) as { workload?: unknown }
    return { plan: parsePlan({ seed, ...rest, name }), writes: workload !== false }
  }
  const meant = planOfChaosMesh(
    [{ apiVersion, kind, metadata: { name: metadata.name, namespace: metadata.namespace }, spec: spec ?? {} }],
    { openEndMs },
  ) as object
  return { plan: parsePlan({ ...meant, name, seed }), writes: false }
}

/** What is known of a run, fed by its events. */
export class Progress {
  readonly #plan: Plan
  readonly #records = new Map<string, ChaosRecord>()
  readonly #open = new Map<string, readonly string[]>()
  readonly #begun = new Set<string>()
  /** A step meant nobody when its time came. */
  #missed = ''
  /** No fault of it is in force, and none will be. */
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
        // What happens once has happened: there is nothing to take back.
        if (step && !catalogue[step.fault.type].lasts) return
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

  /** The status while it goes on, or after it; `result` when it is over. */
  status({ paused, result }: { readonly paused: boolean; readonly result?: ChaosResult | undefined }): ChaosStatus {
    const records = [...this.#records.values()].map((record) => ({ ...record }))
    const lasting = this.#plan.steps.some(({ fault }) => catalogue[fault.type].lasts)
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

/** The status of an object that means nothing that can be done. */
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

/** Whether the object was carried out before, as its status tells: a cluster that starts again does not do it twice. */
export function isOver({ status, metadata }: ChaosObject): boolean {
  if (!status || status.observedGeneration !== metadata.generation) return false
  const paused = status.conditions.some(({ type, status }) => type === 'Paused' && status === 'True')
  return status.experiment.desiredPhase === 'Stop' && !paused
}
