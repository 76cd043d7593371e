/** Clock faults, which change the time that an actor reads. */
import { actorsParameter, bothModes, type FaultCommand, type FaultKind, ofComponents, type Pick, pickParameter } from '../vocabulary.js'

interface OnActors {
  readonly actors: readonly string[]
  readonly pick: Pick
}

export type ClockFault = OnActors &
  (
    | { readonly type: 'clock-skew'; readonly offsetMs: number }
    | { readonly type: 'clock-jump'; readonly byMs: number }
    | { readonly type: 'clock-drift'; readonly rate: number }
  )

const target = { actors: actorsParameter, pick: pickParameter }
const yearMs = 365 * 86_400_000
const kind = (about: string, hit: string, parameters: FaultKind['parameters'], lasts = true): FaultKind => ({
  ...ofComponents('safe'),
  layer: 'clock',
  about,
  hit,
  stages: bothModes,
  within: 'safe',
  lasts,
  parameters: { ...target, ...parameters },
})

export const clockFaults: Readonly<Record<ClockFault['type'], FaultKind>> = {
  'clock-skew': {
    verb: 'shift the clock of',
    ...kind("Offsets the actor's wall clock. Measured durations are unaffected.", 'wall clock read', {
      offsetMs: { type: 'duration', about: 'Offset; a negative value sets the clock back', required: true, min: -yearMs, max: yearMs },
    }),
  },
  'clock-jump': {
    verb: 'jump the clock of',
    ...kind(
      "Moves the actor's wall and monotonic clocks forward, as when a machine resumes from sleep.",
      'clock of a running actor moved',
      { byMs: { type: 'duration', about: 'Size of the jump', required: true, min: 1, max: yearMs } },
      false,
    ),
  },
  'clock-drift': {
    verb: 'change the clock speed of',
    ...kind("Runs the actor's clocks and timers too fast or too slow.", 'clock read or timer set', {
      rate: { type: 'number', about: 'Speed factor: 1.05 gains three seconds per minute', required: true, min: 0.01, max: 100 },
    }),
  },
}

export function clockCommands({ actors, pick, type, ...rest }: ClockFault, id: string, chosen: readonly string[]): FaultCommand[] {
  return chosen.map((actor) => ({
    actor,
    spec: { ...rest, type: type.slice('clock-'.length), id, layer: 'clock' } as FaultCommand['spec'],
  }))
}
