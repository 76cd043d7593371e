/** Carries out one point. A run calls these hooks and waits for them, so a fault lands at an exact place without timing. */
import { CodedError } from '../base/errors.js'
import type { RequestSelector } from '../chaos/faults/api.js'
import type { Plan } from '../chaos/plan.js'
import type { ChaosResult } from '../chaos/result.js'
import { isOfResource } from './observer.js'
import { type Recording, selects } from './points.js'
import type { ClientRequest } from './requests.js'
import { type Testbed, untilIdle } from './testbed.js'
import type { HuntPlan, WritePoint } from './types.js'

export interface Injector {
  /** Rejecting drops the request. */
  beforeWrite?(request: ClientRequest): Promise<void>
  /** Rejecting drops the response. */
  afterWrite?(request: ClientRequest, status: number): Promise<void>
  afterStart?(): void
  beforeChange?(): Promise<void>
  afterChange?(): Promise<void>
  afterWorkload?(): Promise<void>
  /** While a lasting fault is active, the state is not expected to match. */
  isActive?(): boolean
}

export interface RunControl extends Recording {
  readonly testbed: Testbed
  readonly signal: AbortSignal
  /** Records that the fault has acted. */
  acted(message: string): void
  /** Injects an API fault for the operator's requests. Returns a function that heals it; the end of the run also does. */
  inject(fault: object, requests: RequestSelector): Promise<() => Promise<void>>
  /** The run waits for this before the next one starts. */
  track(work: Promise<unknown>): void
}

export function createInjector(plan: HuntPlan | Plan, run: RunControl): Injector {
  if (!('point' in plan)) return chaosPlan(plan, run)
  const { point } = plan
  if (point.fault === 'stale-view') return staleView(point.change, point.resources, run)
  return point.fault === 'missed-event' ? missedEvents(point.change, point.through, run) : writeFault(point, run)
}

function writeFault(point: WritePoint, run: RunControl): Injector {
  const { operator, observer } = run.testbed
  const matching = () => run.writes.filter((write) => selects(point, write))
  const inFlight = new Set<ClientRequest>()
  let target: ClientRequest | undefined
  async function drop(message: string): Promise<never> {
    run.acted(message)
    if (point.fault !== 'lost-response') await operator.crash(message)
    throw new CodedError('Aborted', message)
  }
  return {
    async beforeWrite(request) {
      if (target || !selects(point, { change: run.changes.length, request })) return
      if (matching().length + inFlight.add(request).size < point.occurrence) return
      if (point.fault !== 'conflict' && point.fault !== 'crash-before') return
      target = request
      // A 409 without a real write would be unfair: an operator may rely on the watch event that follows a conflict.
      if (point.fault === 'conflict') await observer.touch(request)
      else await drop(`Killed the operator before "${request.label}" reached the API server`)
    },
    async afterWrite(request, status) {
      inFlight.delete(request)
      if (request === target && status >= 400) run.acted('Another client wrote the object first')
      if (matching()[point.occurrence - 1]?.request !== request) return
      if (point.fault === 'crash-after') await drop('Killed the operator before it received the response')
      if (point.fault === 'lost-response') await drop('Broke the connection instead of sending the response')
    },
  }
}

/** After the workload, the operator restarts against a lagging API server, which then catches up. */
function staleView(number: number, resources: 'all' | 'changed', run: RunControl): Injector {
  const { operator, observer, settings, read } = run.testbed
  return {
    async afterWorkload() {
      const change = run.changes[number - 1]
      const events = observer.events.slice(change?.offset, run.changes[number]?.offset).filter(({ object }) => read(object))
      const firsts = change?.names.flatMap((name) => events.find(({ object }) => !name || object.metadata.name === name) ?? []) ?? []
      const revision = Math.max(...firsts.map(({ object }) => Number(object.metadata.resourceVersion)))
      const changed = [...operator.cachedReads.values()].filter((request) => firsts.some((event) => isOfResource(request, event)))
      const resource = resources === 'all' ? ['*'] : changed.map((request) => request.resource)
      if (firsts.length === 0 || resource.length === 0) return
      const heal = await run.inject({ type: 'view-frozen', revision }, { verb: ['read'], resource })
      const which = resources === 'all' ? '' : ` of ${resource.join(', ')}`
      run.acted(`Killed the operator. Its cached reads${which} now show the state right after change ${number}`)
      await operator.crash('killed to restart with a stale view')
      await untilStaleWorkIsDone(run, settings.settleMs)
      await heal()
      run.acted('The view caught up')
    },
  }
}

/** An operator need not settle while it cannot see its own writes, so the wait also ends after a number of them. */
async function untilStaleWorkIsDone(run: RunControl, idleMs: number): Promise<void> {
  const writesMax = 2 * run.writes.length + 10
  await untilIdle(run.testbed, () => (run.writes.length > writesMax ? 0 : idleMs), run.signal).catch(() => run.signal.throwIfAborted())
}

/** Watches stall and then end with 410 Gone, as after a network outage, so the operator must list again. */
function missedEvents(first: number, last: number, run: RunControl): Injector {
  const { operator, settings } = run.testbed
  let unfreeze: (() => Promise<void>) | undefined
  let resumed: Promise<void> | undefined
  async function expireWatches(): Promise<void> {
    operator.awaitWatches(operator.watches())
    const heal = await run.inject({ type: 'view-past' }, { verb: ['watch'] })
    await heal()
    await unfreeze?.()
    run.acted("The operator's watches ended with 410 Gone")
  }
  async function resume(idleMs: number): Promise<void> {
    if (unfreeze && !resumed) await untilStaleWorkIsDone(run, idleMs)
    if (unfreeze) resumed ??= expireWatches()
    await resumed
  }
  return {
    isActive: () => unfreeze !== undefined && !resumed,
    async beforeChange() {
      if (run.changes.length + 1 !== first) return
      unfreeze = await run.inject({ type: 'view-frozen' }, { verb: ['watch'] })
      run.acted("The operator's watches stopped delivering events")
      // The workload may be waiting for the operator.
      run.track(resume(2 * settings.settleMs))
    },
    afterChange: async () => (run.changes.length >= last ? resume(settings.settleMs / 2) : resumed),
    afterWorkload: () => resume(0),
  }
}

function chaosPlan(plan: Plan, run: RunControl): Injector {
  let running: Promise<ChaosResult> | undefined
  return {
    isActive: () => running !== undefined,
    afterStart() {
      running = run.testbed.cluster.chaos.run(plan, { workload: false, signal: run.signal }).result
      run.track(running)
    },
    async afterWorkload() {
      const result = await running
      running = undefined
      if (!result || result.verdict.outcome === 'inconclusive') return
      run.acted(`Chaos plan "${plan.name}" ended`)
      if (result.verdict.outcome !== 'passed') throw new CodedError('PlanFailed', result.verdict.reasons.join('; '))
    },
  }
}
