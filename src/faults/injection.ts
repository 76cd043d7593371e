/** Injects one fault, counts how often it takes effect, and heals it. */

import { chooseActors, commandsOf, type Fault, faultCatalog } from './catalog.js'
import { sendCommands } from './commands.js'
import type { FaultTarget, InjectOptions, Lapse } from './fault-target.js'
import { injectIntoNodes } from './nodes/inject.js'
import { describeFault } from './plan/describe-fault.js'
import { refusePlan } from './plan/plan-reader.js'
import { injectIntoPods } from './pods/inject.js'
import { isOperation } from './types/operations.js'

export interface Injection {
  readonly id: string
  readonly fault: Fault
  /** The affected actors, nodes, or pods as `namespace/name`. */
  readonly actors: readonly string[]
  /** The random choices that `actors` does not show, such as the sides of a partition. */
  readonly detail?: string | undefined
  /** Returns how often the fault is known to have taken effect. */
  hits(): number
  /** Brings hits() and lapses() up to date, and resolves with the hit count. */
  measure(): Promise<number>
  /** At most one for each target. Complete after heal(). */
  lapses(): readonly Lapse[]
  /** Ends the fault and resolves with its hit count. A one-shot fault has nothing to undo. Idempotent. */
  heal(): Promise<number>
}

/** Resolves when the fault is active. The caller must have validated it. */
export async function inject(cluster: FaultTarget, fault: Fault, options: InjectOptions): Promise<Injection> {
  const injection = await apply(cluster, fault, options)
  const named = { id: options.id, type: fault.type, targets: injection.actors }
  if (fault.type === 'hang') cluster.components?.recordHang(named, fault.forMs ?? Number.POSITIVE_INFINITY)
  const describe = (): string =>
    `${options.id}: ${describeFault(fault)}, which ${injection.hits() > 0 ? 'has taken effect' : 'has not taken effect'}`
  const forget = faultCatalog[fault.type].lasts ? cluster.components?.recordFault(named, describe) : undefined
  const heal = injection.heal.bind(injection)
  injection.heal = () => {
    forget?.()
    return heal()
  }
  return injection
}

async function apply(cluster: FaultTarget, fault: Fault, options: InjectOptions): Promise<Injection> {
  if (isOperation(fault)) refusePlan('fault', `has type ${fault.type}, which is an operation and runs only as a step of a plan`)
  if (!('mode' in fault)) return selfReporting(await injectIntoActors(cluster, fault, options))
  if ('nodes' in fault) return selfReporting({ id: options.id, fault, ...(await injectIntoNodes(cluster, fault, options)) })
  return injectIntoPods(cluster, fault, options)
}

/** A fault that reports its hits as they happen, and outlasts restarts of its targets. */
type SelfReporting = Omit<Injection, 'measure' | 'lapses'>

const selfReporting = (injection: SelfReporting): Injection => ({ measure: async () => injection.hits(), lapses: () => [], ...injection })

async function injectIntoActors(cluster: FaultTarget, fault: Fault, { id, random, signal, onHit }: InjectOptions): Promise<SelfReporting> {
  const actors = cluster.actors()
  const leader = 'pick' in fault && fault.pick === 'leader' ? await cluster.leader() : undefined
  const chosen = 'actors' in fault ? chooseActors(fault, actors, { random, leader }) : []
  if (fault.type !== 'kill' && fault.type !== 'restart-storm') {
    const commands = commandsOf(fault, id, actors, chosen)
    const sent = await sendCommands(cluster.faults, id, commands, onHit)
    return { id, fault, actors: [...new Set(commands.map(({ actor }) => actor))], ...sent }
  }
  let kills = 0
  const kill = (actor: string): void => {
    if (cluster.kill(actor, `killed by the plan (${id})`) === false) return
    kills++
    onHit?.(kills)
  }
  const storms = chosen.map((actor) => (fault.type === 'kill' ? kill(actor) : storm(cluster, { actor, ...fault, kill, signal })))
  return { id, fault, actors: chosen, hits: () => kills, heal: () => Promise.all(storms).then(() => kills) }
}

interface Storm {
  readonly actor: string
  readonly kills: number
  readonly everyMs: number
  readonly kill: (actor: string) => void
  readonly signal: AbortSignal | undefined
}

/** Kills an actor each time it has restarted. Resolves after the last kill, or when the signal aborts. */
function storm(cluster: FaultTarget, { actor, kills, everyMs, kill, signal }: Storm): Promise<void> {
  return new Promise((resolve) => {
    let left = kills
    const end = (): void => {
      listening.cancel()
      timer.cancel()
      signal?.removeEventListener('abort', end)
      resolve()
    }
    const killAgain = (): void => {
      // The actor's state lags behind a kill, so wait for its next 'running' event.
      if (killed || cluster.actors().find(({ name }) => name === actor)?.running !== true) return
      kill(actor)
      killed = true
      left--
      timer.cancel()
      if (left === 0) return end()
      waiting = true
      timer = cluster.clock.after(everyMs, () => {
        waiting = false
        killAgain()
      })
    }
    let waiting = false
    let killed = false
    let timer = cluster.clock.after(0, killAgain)
    const listening = cluster.onEvent((event) => {
      if (event.type !== 'running' || event.actor !== actor) return
      killed = false
      if (!waiting) killAgain()
    })
    signal?.addEventListener('abort', end, { once: true })
  })
}
