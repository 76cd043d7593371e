/** The faults that a scenario can inject, and a count of their effects. */
import type { Obligation } from '../../base/obligations.js'
import { custom } from '../../base/schema.js'
import type { ActorFault, MessageFault } from '../../kernel/faults.js'
import type { FaultHost } from '../../kernel/host.js'
import { checkName } from './behaviour.js'
import { atLeast, check } from './definition.js'
import type { Heal, Names, System } from './types.js'

export interface FaultLog {
  longestDelayMs: number
  /** The faults by number, from 1. */
  readonly injected: Map<number, { readonly description: string; hits: number }>
  readonly heals: Heal[]
}

type Faults = Pick<System, 'pause' | 'partition' | 'delay' | 'drop' | 'duplicate'>
type Part = readonly [actors: readonly string[], fault: ActorFault | MessageFault]

export const faultObligation = (description: string, hits: number): Obligation => ({
  measured: hits,
  met: `${description} acted`,
  unmet: `${description} never affected a message`,
})

export const killObligation = (actor: string, hits: number): Obligation => ({
  measured: hits,
  met: `kill() of ${actor} acted`,
  unmet: `kill() of ${actor} found it down`,
})

/** The number of the scenario's fault that a FaultSpec with this id is part of. */
export const faultNumberOf = (id: string): number => Number.parseInt(id.slice(1), 10)

export function createFaults(names: readonly string[], faults: FaultHost, log: FaultLog): Faults {
  faults.onFaultHit(({ id }) => {
    const fault = log.injected.get(faultNumberOf(id))
    if (fault) fault.hits++
  })
  const list = (given: Names): readonly string[] => {
    const all = [given].flat()
    for (const name of all) checkName(name, names)
    return all
  }
  const inject = async (description: string, ...parts: readonly Part[]): Promise<Heal> => {
    const number = log.injected.size + 1
    log.injected.set(number, { description, hits: 0 })
    const specs = parts.flatMap(([actors, fault]) =>
      actors.map((name) => ({ name, spec: { ...fault, id: `#${number}${'peers' in fault ? ` to ${fault.peers.join(', ')}` : ''}` } })),
    )
    await Promise.all(specs.map(({ name, spec }) => faults.fault(name, spec)))
    const heal: Heal = async () => void (await Promise.all(specs.map(({ name, spec }) => faults.heal(name, spec.id))))
    log.heals.push(heal)
    return heal
  }
  const unreliable =
    (type: 'drop' | 'duplicate') =>
    async (from: Names, to: Names, probability = 1) => {
      check(
        `${type}(): the probability`,
        probability,
        custom('from 0 to 1', () => probability >= 0 && probability <= 1),
      )
      return inject(`${type}() of casts from ${from} to ${to}`, [list(from), { layer: 'message', type, peers: list(to), probability }])
    }
  const cut = (from: Names, to: Names): Part => [list(from), { layer: 'message', type: 'cut', peers: list(to) }]
  return {
    pause: async (actors) => inject(`pause() of ${actors}`, [list(actors), { layer: 'actor', type: 'pause' }]),
    drop: unreliable('drop'),
    duplicate: unreliable('duplicate'),
    async delay(from, to, delayMs) {
      check('delay(): ms', delayMs, atLeast(0))
      log.longestDelayMs = Math.max(log.longestDelayMs, delayMs)
      const fault = { layer: 'message', type: 'delay', peers: list(to), delayMs, jitterMs: 0, probability: 1 } as const
      return inject(`delay() from ${from} to ${to}`, [list(from), fault])
    },
    partition: async (one, other) => inject(`partition() of ${one} from ${other}`, cut(one, other), cut(other, one)),
  }
}
