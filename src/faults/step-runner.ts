/** Injects and heals the faults of a plan's steps, runs their operations, and records their effects. */

import { codeOf, messageOf } from '../base/errors.js'
import { problemWith, type Topic } from '../base/obligations.js'
import type { Random } from '../base/random.js'
import { faultCatalog } from './catalog.js'
import type { EventLog } from './event-log.js'
import type { FaultPhase } from './fault-phase.js'
import type { FaultTarget } from './fault-target.js'
import type { Findings } from './findings.js'
import { type Injection, inject } from './injection.js'
import type { LoadMeter } from './load.js'
import { operate } from './operations/operate.js'
import { type OperationContext, OperationFailure, OperationRun } from './operations/operation-run.js'
import type { Plan, Step } from './plan/plan.js'
import { sampleActors } from './plan/resolve-plan.js'
import { StepRecord } from './step-record.js'
import { runRounds } from './step-timing.js'
import { isOperation, type Operation, timeoutMsDefault } from './types/operations.js'
import { selectorsOf } from './types/pods.js'

interface RunContext {
  readonly cluster: FaultTarget
  readonly meter: LoadMeter
  readonly findings: Findings
  readonly phase: FaultPhase
  readonly log: Pick<EventLog, 'emit' | 'now'>
  readonly random: Random
}

interface LiveFault {
  readonly injection: Injection
  readonly step: Step
  readonly plannedMs: number
  readonly sinceMs: number
  readonly injectedAtMs: number
}

export class StepRunner {
  /** By step name. Empty before start(). */
  readonly records = new Map<string, StepRecord>()
  /** The steps' background work. It never rejects, and ends with the fault phase or else with its operation. */
  readonly tasks: Promise<void>[] = []
  /** Whether a fault could not be healed, and so may still be active. */
  isUnhealed = false
  readonly #plan: Plan
  readonly #context: RunContext
  readonly #live = new Map<string, LiveFault>()
  /** The start of the fault phase, on the scale of LoadMeter.awakeMs(). */
  #faultsBegan = 0
  #ids = 0

  constructor(plan: Plan, context: RunContext) {
    this.#plan = plan
    this.#context = context
  }

  start(): void {
    const { cluster, meter, phase } = this.#context
    const timing = { cluster, plan: this.#plan, phase, startedAt: cluster.clock.now(), injectOnce: (step: Step) => this.#injectOnce(step) }
    this.#faultsBegan = meter.awakeMs()
    for (const step of this.#plan.steps) {
      this.records.set(step.name, new StepRecord(step))
      const track = (work: Promise<void>): void => void this.tasks.push(work.catch((error: unknown) => this.#giveUp(step, error)))
      track(runRounds(step, { ...timing, track }))
    }
  }

  /** Injects a step's fault, and heals it when its duration has passed. */
  async #injectOnce(step: Step): Promise<void> {
    const { cluster, meter, phase, log } = this.#context
    const id = `${this.#plan.name}/${step.name}/${++this.#ids}`
    let acted = false
    const onHit = (): void => {
      if (!acted) log.emit({ type: 'acted', step: step.name, id })
      acted = true
    }
    const { signal } = phase
    const random = this.#context.random.fork(id)
    if (isOperation(step.fault)) return this.#operate(step.name, step.fault, { id, random, onHit })
    const fault = sampleActors(step, cluster.actors(), random)
    const began = log.now()
    const { durationMs } = this.#plan
    const leftMs = Math.min(durationMs - step.atMs, this.#faultsBegan + durationMs - meter.awakeMs())
    const plannedMs = Math.max(0, Math.min(step.forMs ?? leftMs, leftMs))
    const injection = await inject(cluster, fault, { id, random, signal, onHit })
    this.#live.set(id, { injection, step, plannedMs, sinceMs: meter.awakeMs(), injectedAtMs: cluster.clock.monotonic() })
    const { actors, detail } = injection
    log.emit({ type: 'injected', step: step.name, id, fault, actors, tookMs: Math.round(log.now() - began), ...(detail && { detail }) })
    if (!faultCatalog[step.fault.type].lasts) return this.#heal(id)
    // A pod fault takes a while to apply, and must still end when the next step of a Workflow starts.
    // A role command can wait for a hung pod for longer than the fault lasts, so that time is not deducted.
    const spentMs = 'selector' in fault && !selectorsOf(fault).some(({ selector }) => selector.role) ? log.now() - began : 0
    await phase.sleep(Math.max(0, (step.forMs ?? Number.POSITIVE_INFINITY) - spentMs))
    await this.#heal(id)
  }

  async #operate(step: string, fault: Operation, { id, ...own }: { id: string; random: Random; onHit(): void }): Promise<void> {
    const { cluster, meter, findings, phase, log } = this.#context
    const topic: Topic = { kind: 'step', subject: step }
    let hasBegun = false
    const context: OperationContext = {
      ...own,
      cluster,
      meter,
      signal: phase.abandoned,
      isDisturbed: () => this.#live.size > 0,
      onBegin(actors) {
        hasBegun = true
        log.emit({ type: 'injected', step, id, fault, actors })
      },
      onUndoFailed: (problem) => {
        this.isUnhealed = true
        findings.doubt(topic, `${problem} (step "${step}")`)
      },
    }
    const run = new OperationRun(context, fault.timeout ?? timeoutMsDefault)
    try {
      await operate(run, fault)
    } catch (error) {
      if (error instanceof OperationFailure)
        findings[this.isUnhealed ? 'doubts' : 'failures'].push(problemWith(topic, `step "${step}" ${error.symptom}`, error.detail))
      else if (phase.abandoned.aborted) findings.doubt(topic, `step "${step}" was stopped before it had finished`)
      else throw error
    } finally {
      if (hasBegun) {
        this.records.get(step)?.addOperation(run.hits)
        log.emit({ type: 'healed', step, id, hits: run.hits })
      }
    }
  }

  async #heal(id: string): Promise<void> {
    const { meter, findings, log } = this.#context
    const live = this.#live.get(id)
    if (!live) return
    this.#live.delete(id)
    const { injection, step, plannedMs, sinceMs, injectedAtMs } = live
    const activeMs = meter.awakeMs() - sinceMs
    const hits = await injection.heal().catch((error: unknown) => {
      // Such a fault is healed, but it was interrupted before its time.
      const wasInterrupted = codeOf(error) === 'InjectionFailed'
      this.isUnhealed ||= !wasInterrupted
      const unhealed = `Cannot heal step "${step.name}", so its fault may still be active: ${messageOf(error)}`
      findings.doubt({ kind: 'step', subject: step.name }, wasInterrupted ? `${messageOf(error)} (step "${step.name}")` : unhealed)
      return injection.hits()
    })
    const time = this.records.get(step.name)?.add(injection, hits, { plannedMs, activeMs, injectedAtMs })
    log.emit({ type: 'healed', step: step.name, id, hits, ...time })
  }

  /** Also ends the fault phase. */
  async healAll(): Promise<void> {
    this.#context.phase.end()
    await Promise.all([...this.#live.keys()].map((id) => this.#heal(id)))
  }

  /** If a step cannot be injected, the plan ends early and is inconclusive. */
  #giveUp({ name }: Step, error: unknown): void {
    const { findings, phase } = this.#context
    const message = messageOf(error)
    findings.doubt(
      { kind: 'injection', subject: name },
      codeOf(error) === 'InjectionFailed' ? `${message} (step "${name}")` : `Cannot inject step "${name}": ${message}`,
    )
    phase.endEarly()
  }
}
