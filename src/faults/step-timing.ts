/** Decides when a step's fault is injected: at its time, on its schedule or on its trigger. */
import { type FaultSpec, matchesActor } from '../kernel/faults.js'
import { faultCatalog } from './catalog.js'
import type { FaultPhase } from './fault-phase.js'
import type { FaultTarget } from './fault-target.js'
import type { Plan, Step } from './plan/plan.js'
import { roundStarts, type StepSchedule } from './plan/schedule.js'

interface StepContext {
  readonly cluster: FaultTarget
  readonly plan: Pick<Plan, 'name' | 'durationMs'>
  readonly phase: Pick<FaultPhase, 'sleep' | 'ended'>
  /** The start of the fault phase, on the wall clock. */
  readonly startedAt: number
  /** Resolves when the fault is healed again. */
  injectOnce(step: Step): Promise<void>
  /** Takes over a round that goes on in the background. */
  track(round: Promise<void>): void
}

/** Resolves when the step will start no more rounds. */
export function runRounds(step: Step, context: StepContext): Promise<void> {
  if (step.when) return onTrigger(step, context)
  return step.schedule ? bySchedule(step, step.schedule, context) : byTime(step, context)
}

async function byTime(step: Step, { phase, injectOnce, track }: StepContext): Promise<void> {
  await phase.sleep(step.atMs)
  const times = step.times ?? (step.everyMs === undefined ? 1 : Number.POSITIVE_INFINITY)
  for (let n = 0; n < times && !phase.ended; n++) {
    if (n > 0) await phase.sleep(step.everyMs ?? 0)
    if (!phase.ended) track(injectOnce(step))
  }
}

async function bySchedule(step: Step, schedule: StepSchedule, context: StepContext): Promise<void> {
  const { cluster, plan, phase, startedAt, injectOnce, track } = context
  const { offsetMs = 0, untilMs = plan.durationMs, exclusiveMs } = schedule
  const end = startedAt + untilMs
  for (const start of roundStarts(schedule, startedAt + step.atMs, end - offsetMs)) {
    await phase.sleep(Math.max(0, start + offsetMs - cluster.clock.now()))
    if (phase.ended) return
    const round = injectOnce({ ...step, forMs: Math.min(step.forMs ?? untilMs, end - start - offsetMs) })
    if (exclusiveMs) await round
    else track(round)
  }
}

/** Injects the step's fault each time its trigger fires, up to `times` times, but not while the fault is active. */
async function onTrigger(step: Step, { cluster, plan, phase, injectOnce, track }: StepContext): Promise<void> {
  const { when } = step
  if (!when) return
  let seen = 0
  let fired = 0
  let busy = false
  const fire = (): void => {
    seen++
    if (seen % when.count !== 0 || fired >= (step.times ?? 1) || busy || phase.ended) return
    fired++
    busy = faultCatalog[step.fault.type].lasts
    const once = async (): Promise<void> => {
      if (step.atMs > 0) await phase.sleep(step.atMs)
      if (!phase.ended) await injectOnce(step)
      busy = false
    }
    track(once())
  }
  if (when.type === 'actor') {
    const isMatch = (name: string) => cluster.actors().some((actor) => actor.name === name && matchesActor(when.actors, actor))
    const listening = cluster.onEvent(({ type, actor }) => {
      if (type === when.event && isMatch(actor)) fire()
    })
    await phase.sleep(Number.POSITIVE_INFINITY)
    return listening.cancel()
  }
  const { requests, count, moment, holdMs } = when
  const id = `${plan.name}/${step.name}/trigger`
  const observer = { id, layer: 'api', type: 'observe', requests, count, moment, holdMs } as FaultSpec
  const servers = cluster.actors().filter(({ role }) => role === 'apiserver')
  const hits = cluster.faults.onFaultHit((hit) => {
    if (hit.id === id) fire()
  })
  await Promise.all(servers.map(({ name }) => cluster.faults.fault(name, observer)))
  await phase.sleep(Number.POSITIVE_INFINITY)
  hits.cancel()
  await Promise.all(servers.map(({ name }) => cluster.faults.heal(name, id)))
}
