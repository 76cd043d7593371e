/** The host's side of advancing the cluster's clock; offset-clock.ts is the actor's. */
import { CodedError } from '../base/errors.js'
import type { Address } from './address.js'
import { ignoreIfGone } from './fault-table.js'
import type { ClockOffset } from './offset-clock.js'

type Named = Pick<Address, 'name' | 'role'>

/** 'timers': time passes for the actor, and its due timers fire. 'wall': only now() moves. 'none': nothing does. */
export type AdvancePolicy = (actor: Named) => 'timers' | 'wall' | 'none'

export interface ClockHost {
  /**
   * Advances the clocks of present and future incarnations. All wall clocks move before any timer fires. Resolves when every
   * responsive actor has its new time; due timers fire right after, in order, a periodic one once. Throws 'InvalidOption'.
   */
  advanceClock(ms: number, policy: AdvancePolicy): Promise<void>
}

interface ClockTarget {
  readonly address: Address
  setClockOffset(offset: ClockOffset): Promise<void>
}

/** A host's record of all advances. */
export interface ClockOffsets extends ClockHost {
  of(actor: Named): ClockOffset
}

export function createClockOffsets(targets: () => Iterable<ClockTarget>): ClockOffsets {
  const totals = new Map<AdvancePolicy, { wallMs: number; timersMs: number }>()
  function of(actor: Named): ClockOffset {
    const offset = { wallMs: 0, timersMs: 0 }
    for (const [policy, { wallMs, timersMs }] of totals) {
      const mode = policy(actor)
      if (mode !== 'none') offset.wallMs += wallMs
      if (mode === 'timers') offset.timersMs += timersMs
    }
    return offset
  }
  return {
    of,
    async advanceClock(ms, policy) {
      if (!Number.isSafeInteger(ms) || ms < 0)
        throw new CodedError('InvalidOption', `Cannot advance the clock by ${ms} ms: it must be a whole number, 0 or more`)
      const total = totals.get(policy) ?? { wallMs: 0, timersMs: 0 }
      totals.set(policy, total)
      for (const part of ['wallMs', 'timersMs'] as const) {
        total[part] += ms
        await Promise.all([...targets()].map((target) => target.setClockOffset(of(target.address)).catch(ignoreIfGone)))
      }
    },
  }
}
