/** The back end of the Chaos view. A run continues when its page is closed, and stops with the dashboard. */

import { CodedError } from '../../../base/errors.js'
import { faultCatalog } from '../../../faults/catalog.js'
import type { NamedFault } from '../../../faults/components.js'
import { describeFault } from '../../../faults/plan/describe-fault.js'
import { parsePlanText } from '../../../faults/plan/parse-plan.js'
import type { Plan } from '../../../faults/plan/plan.js'
import { applicationFacts, applicationNotes } from '../../../faults/report/application.js'
import type { ChaosEvent, ChaosResult } from '../../../faults/result.js'
import type { Write } from '../../../faults/workload.js'
import type { ChaosApi, LatencyPoint, RunDetails, RunSummary } from '../protocol/chaos.js'
import { faultsInForce } from './health.js'
import { type Backend, poll, type Routes, requireText } from './route.js'

const runsMax = 10
const eventsMax = 1_000
const pointsPerPlan = 300
const periodMs = 300

class Run {
  readonly id: string
  readonly cancel = new AbortController()
  readonly #plan: Plan
  readonly #backend: Backend
  readonly #events: ChaosEvent[] = []
  readonly #latency = new Map<number, LatencyPoint>()
  readonly #stillOn = { afterSteps: [] as NamedFault[], atVerdict: [] as NamedFault[] }
  readonly #writes = { acknowledged: 0, failed: 0 }
  #startedAt: number
  /** The start on the monotonic clock, by which the plan runs. */
  #origin: number
  #workloadAtMs = 0
  #result: ChaosResult | undefined
  #failure: unknown

  constructor(id: string, plan: Plan, backend: Backend) {
    this.id = id
    this.#plan = plan
    this.#backend = backend
    this.#startedAt = backend.clock.now()
    this.#origin = backend.clock.monotonic()
  }

  /** Resolves when the plan has begun. */
  start(text: string): Promise<void> {
    const { cluster, signal } = this.#backend
    return new Promise((begun, reject) => {
      const { result } = cluster.chaos.run(text, {
        signal: AbortSignal.any([signal, this.cancel.signal]),
        workload: { onWrite: (write) => this.#addWrite(write) },
        onEvent: (event) => begun(this.#addEvent(event)),
      })
      result.then(
        (value) => (this.#result = value),
        (error: unknown) => reject((this.#failure = error)),
      )
    })
  }

  #addEvent(event: ChaosEvent): void {
    if (event.type === 'begun') {
      this.#startedAt = this.#backend.clock.now() - event.atMs
      this.#origin = this.#backend.clock.monotonic() - event.atMs
    }
    if (event.type === 'phase' && event.phase === 'during') this.#workloadAtMs = event.atMs
    if (event.type === 'phase' && event.phase === 'healed') this.#stillOn.afterSteps = faultsInForce(this.#backend)
    if (event.type === 'ended') this.#stillOn.atVerdict = faultsInForce(this.#backend)
    if (event.type === 'probe' && event.ok) return
    if (this.#events.push(event) > eventsMax) this.#events.shift()
  }

  #addWrite(write: Write): void {
    const intervalMs = Math.max(50, this.#plan.durationMs / pointsPerPlan)
    const atMs = Math.round((this.#workloadAtMs + write.atMs) / intervalMs) * intervalMs
    const point = this.#latency.get(atMs) ?? { atMs, okMs: null, failedMs: null }
    const [series, count] = write.outcome === 'acknowledged' ? (['okMs', 'acknowledged'] as const) : (['failedMs', 'failed'] as const)
    point[series] = Math.max(point[series] ?? 0, write.ms)
    this.#writes[count]++
    this.#latency.set(atMs, point)
  }

  summary(): RunSummary {
    const outcome = this.#result?.verdict.outcome ?? (this.#failure ? 'aborted' : 'running')
    return { id: this.id, name: this.#plan.name, startedAt: this.#startedAt, outcome }
  }

  details(): RunDetails {
    if (this.#failure) throw this.#failure
    return {
      ...this.summary(),
      durationMs: this.#plan.durationMs,
      elapsedMs: this.#result?.lengthMs ?? Math.round(this.#backend.clock.monotonic() - this.#origin),
      instantSteps: this.#plan.steps.filter(({ fault }) => !faultCatalog[fault.type].lasts).map(({ name }) => name),
      faults: Object.fromEntries(this.#plan.steps.map(({ name, fault }) => [name, describeFault(fault)])),
      events: this.#events,
      stillOn: this.#stillOn,
      latency: [...this.#latency.values()].sort((a, b) => a.atMs - b.atMs),
      writes: this.#writes,
      result: this.#result && shortResult(this.#result),
    }
  }
}

function shortResult(result: ChaosResult): RunDetails['result'] {
  const { verdict, probes, workload, warnings = [], preexisting = [], worse = [] } = result
  const notes = [
    ...applicationNotes(result),
    ...worse.map((line) => `Ended worse: ${line}`),
    ...warnings,
    ...preexisting.map((problem) => `Already broken before the plan: ${problem}`),
  ]
  return {
    verdict,
    probes,
    notes,
    application: applicationFacts(result),
    lost: workload?.lost.length,
    longestGapMs: workload?.longestGapMs,
  }
}

export function chaosRoutes(backend: Backend): Routes<ChaosApi> {
  let runs: Run[] = []
  let isStarting = false
  const find = (id: string): Run => {
    const run = runs.find((one) => one.id === id)
    if (!run) throw new CodedError('NotFound', `There is no run ${id}. The dashboard keeps its last ${runsMax} runs`)
    return run
  }
  return {
    calls: {
      async start({ plan }) {
        if (isStarting || runs[0]?.summary().outcome === 'running') throw new CodedError('Conflict', 'A plan is already running')
        const run = new Run(String(Number(runs[0]?.id ?? 0) + 1), parsePlanText(requireText(plan, 'plan')), backend)
        isStarting = true
        await run.start(plan).finally(() => (isStarting = false))
        runs = [run, ...runs].slice(0, runsMax)
        return run.id
      },
      stop: async ({ id }) => void find(id).cancel.abort(),
      runs: async () => runs.map((run) => run.summary()),
    },
    streams: {
      async *run({ id }, signal) {
        for await (const details of poll(backend.clock, periodMs, signal, () => find(id).details())) {
          yield details
          if (details.result) return
        }
      },
    },
  }
}
