/** The kinds of fault, the order in which their points are tested, and the injector of a plan. */
import type { Plan } from '../../../faults/plan/plan.js'
import type { Effect, HuntFault, HuntPlan, Point } from '../types.js'
import { apiError } from './api-error.js'
import { callFaults } from './calls.js'
import { chaosPlan } from './chaos-plan.js'
import { drift } from './drift.js'
import type { Candidate, Fault, Hooks, Learned, RunControl } from './fault.js'
import { laggingCache } from './lagging-cache.js'
import { lateCollection } from './late-collection.js'
import { deposedLeader, handOver } from './leader.js'
import { createLikelihood } from './likelihood.js'
import { missedEvent } from './missed-event.js'
import { prune } from './prune.js'
import { rank } from './rank.js'
import { slowResponse } from './slow-response.js'
import { staleRead } from './stale-read.js'
import { staleView } from './stale-view.js'
import { earlyChange, restart, unreadyPods } from './timing.js'
import { createUnrecordedTest } from './unrecorded.js'
import { writeFault } from './writes.js'

export const faults: Readonly<Record<HuntFault, Fault<Point>>> = {
  'crash-after': writeFault('crash-after'),
  'crash-before': writeFault('crash-before'),
  'lost-response': writeFault('lost-response'),
  conflict: writeFault('conflict'),
  'stale-view': staleView,
  'missed-event': missedEvent,
  'api-error': apiError,
  'lagging-cache': laggingCache,
  drift,
  'early-change': earlyChange,
  'unready-pods': unreadyPods,
  restart,
  'hand-over': handOver,
  'deposed-leader': deposedLeader,
  'slow-response': slowResponse,
  'stale-read': staleRead,
  'late-collection': lateCollection,
}

export const pointsOf = (plan: HuntPlan): Point[] => [plan.point, ...(plan.morePoints ?? [])]

/** In the order of testing. Random runs draw from an order that timing cannot change, so that a seed repeats. */
export function candidatesOf(names: readonly HuntFault[], learned: Learned): Candidate[] {
  const all = [...new Set(names)].flatMap((name) => [...faults[name].points(learned), ...(callFaults[name]?.points(learned) ?? [])])
  const kept = prune(all, learned)
  return learned.testbed.settings.random ? kept : rank(kept, createLikelihood(learned), createUnrecordedTest(learned))
}

export const effectName = (fault: Effect['fault']): string => (fault === 'plan' ? 'hits' : faults[fault].effect)

export interface PlanInjector extends Hooks {
  /** One for each point of the plan. */
  effects(): Effect[]
}

export const isOfService = (point: Point): boolean => 'service' in point || point.fault === 'stale-read'

const kindOf = (point: Point): Pick<Fault<Point>, 'inject'> => (isOfService(point) && callFaults[point.fault]) || faults[point.fault]

export function createInjector(plan: HuntPlan | Plan, run: RunControl): PlanInjector {
  const all =
    'point' in plan
      ? pointsOf(plan).map((point) => ({ fault: point.fault, injector: kindOf(point).inject(point, run) }))
      : [{ fault: 'plan' as const, injector: chaosPlan(plan, run) }]
  return {
    ...combine(all.map(({ injector }) => injector)),
    effects: () => all.map(({ fault, injector }) => ({ fault, measured: injector.measure() })),
  }
}

function combine(injectors: readonly Hooks[]): Required<Hooks> {
  const first = <T>(call: (injector: Hooks) => T | undefined): T | undefined =>
    injectors.reduce<T | undefined>((found, injector) => found ?? call(injector), undefined)
  async function inTurn<T>(call: (injector: Hooks) => Promise<T> | T): Promise<void> {
    for (const injector of injectors) await call(injector)
  }
  return {
    respond: (request) => first((one) => one.respond?.(request)),
    rewrite: (request, raw) => first((one) => one.rewrite?.(request, raw)),
    beforeWrite: (request) => inTurn((one) => one.beforeWrite?.(request)),
    afterWrite: (request, status) => inTurn((one) => one.afterWrite?.(request, status)),
    async beforeCall(open) {
      for (const one of injectors) {
        const response = await one.beforeCall?.(open)
        if (response) return response
      }
      return undefined
    },
    afterCall: (open) => inTurn((one) => one.afterCall?.(open)),
    afterStart: () => void injectors.map((one) => one.afterStart?.()),
    beforeChange: () => inTurn((one) => one.beforeChange?.()),
    afterStep: () => void injectors.map((one) => one.afterStep?.()),
    afterChange: () => inTurn((one) => one.afterChange?.()),
    async atRest() {
      for (const one of injectors) if (await one.atRest?.()) return true
      return false
    },
    afterWorkload: () => inTurn((one) => one.afterWorkload?.()),
    isActive: () => injectors.some((one) => one.isActive?.()),
  }
}
