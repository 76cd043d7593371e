/** Injects the fault of one point. A run calls these hooks and waits for them, so a fault lands at an exact place without timing. */
import { CodedError } from '../base/errors.js'
import type { RequestSelector } from '../chaos/faults/api.js'
import type { Plan } from '../chaos/plan/plan.js'
import type { ChaosResult } from '../chaos/result.js'
import { isOfResource } from './observer.js'
import { type Recording, selects } from './points.js'
import type { ClientRequest } from './requests.js'
import { type Testbed, untilIdle } from './testbed.js'
import type { HuntPlan, ViewPoint, WritePoint } from './types.js'

export interface Injector {
  /** Rejecting drops the request. */
  beforeWrite?(request: ClientRequest): Promise<void>
  /** Rejecting drops the response. */
  afterWrite?(request: ClientRequest): Promise<void>
  afterStart?(): void
  beforeChange?(): Promise<void>
  afterChange?(): Promise<void>
  afterWorkload?(): Promise<void>
  /** While a lasting fault is active, the state is not expected to match, and the operator may exit as often as it likes. */
  isActive?(): boolean
}

export interface RunControl extends Recording {
  readonly testbed: Testbed
  readonly signal: AbortSignal
  /** How often the operator has exited by itself. */
  readonly exits: number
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
  if (point.fault === 'stale-view') return staleView(point, run)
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
      if (point.fault === 'crash-before') await drop(`Killed the operator before "${request.label}" reached the API server`)
      else if (await observer.touch(request)) run.acted('Another client wrote the object first')
    },
    async afterWrite(request) {
      inFlight.delete(request)
      if (matching()[point.occurrence - 1]?.request !== request) return
      if (point.fault === 'crash-after') await drop('Killed the operator before it received the response')
      if (point.fault === 'lost-response') await drop('Broke the connection instead of sending the response')
    },
  }
}

type StalePoint = Extract<ViewPoint, { fault: 'stale-view' }>

/** The view of a point in the latest run. Undefined if its change wrote nothing, or nothing that the operator reads from a cache. */
export function viewOf(
  point: StalePoint,
  { changes, testbed: { operator, observer, read } }: RunControl,
): { readonly revision: number; readonly resource: readonly string[] } | undefined {
  const change = changes[point.change - 1]
  const events = observer.events.slice(change?.offset, changes[point.change]?.offset).filter(({ object }) => read(object))
  const firsts = change?.names.flatMap((name) => events.find(({ object }) => !name || object.metadata.name === name) ?? []) ?? []
  const changed = [...operator.cachedReads.values()].filter((request) => firsts.some((event) => isOfResource(request, event)))
  const resource = point.resources === 'all' ? ['*'] : changed.map((request) => request.resource)
  if (firsts.length === 0 || resource.length === 0) return undefined
  return { revision: Math.max(...firsts.map(({ object }) => Number(object.metadata.resourceVersion))), resource }
}

/** After the workload, the operator restarts against a lagging API server, which then catches up. */
function staleView(point: StalePoint, run: RunControl): Injector {
  const { operator, settings } = run.testbed
  let isStale = false
  return {
    isActive: () => isStale,
    async afterWorkload() {
      const view = viewOf(point, run)
      if (!view) return
      const { revision, resource } = view
      const heal = await run.inject({ type: 'view-frozen', revision }, { verb: ['read'], resource })
      const which = point.resources === 'all' ? '' : ` of ${resource.join(', ')}`
      run.acted(`Killed the operator. Its cached reads${which} now show the state right after change ${point.change}`)
      isStale = true
      await operator.crash('killed to restart with a stale view')
      await untilStaleWorkIsDone(run, settings.settleMs)
      await heal()
      isStale = false
      run.acted('The view caught up')
    },
  }
}

/** An operator need not settle while it cannot see its own writes, so the wait also ends after a number of writes or exits. */
async function untilStaleWorkIsDone(run: RunControl, idleMs: number): Promise<void> {
  const writesMax = 2 * run.writes.length + 10
  const exitsMax = run.exits + 2
  const isEnough = (): boolean => run.writes.length > writesMax || run.exits > exitsMax
  await untilIdle(run.testbed, () => idleMs, run.signal, isEnough).catch(() => run.signal.throwIfAborted())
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
      if (!result || result.verdict.outcome === 'inconclusive' || plan.steps.length === 0) return
      run.acted(`Chaos plan "${plan.name}" ended`)
      if (result.verdict.outcome !== 'passed') throw new CodedError('PlanFailed', result.verdict.reasons.join('; '))
    },
  }
}
