/** Actor faults. The FaultTarget performs kills, and the actor's own message loop applies the other faults. */
import type { FaultSpec } from '../../kernel/faults.js'
import { actorsParameter, bothModes, type FaultCommand, type FaultKind, ofComponents, type Pick, pickParameter } from '../vocabulary.js'

interface OnActors {
  /** Globs of names or roles. */
  readonly actors: readonly string[]
  readonly pick: Pick
}

export type ActorFault = OnActors &
  (
    | { readonly type: 'kill' }
    | { readonly type: 'restart-storm'; readonly kills: number; readonly everyMs: number }
    | { readonly type: 'hang'; readonly forMs?: number }
    | { readonly type: 'pause' }
    | { readonly type: 'slow'; readonly perMessageMs: number }
    | { readonly type: 'out-of-memory' }
  )

const target = { actors: actorsParameter, pick: pickParameter }
const kind = (about: string, hit: string, more: Partial<FaultKind> = {}): FaultKind => ({
  ...ofComponents('safe'),
  layer: 'actor',
  about,
  hit,
  stages: bothModes,
  within: 'safe',
  lasts: false,
  parameters: target,
  ...more,
})

export const actorFaults: Readonly<Record<ActorFault['type'], FaultKind>> = {
  kill: kind('Terminates the actor immediately, like a crash. Its supervisor restarts it.', 'running actor killed'),
  'restart-storm': {
    verb: 'keep killing',
    ...kind('Kills the actor repeatedly, as soon as it has restarted.', 'running actor killed', {
      parameters: {
        ...target,
        kills: { type: 'integer', about: 'Number of kills', default: 5, min: 2, max: 20 },
        everyMs: { type: 'duration', about: 'Minimum interval between kills', default: 200, min: 1 },
      },
    }),
  },
  hang: kind(
    "Blocks the actor's event loop until the watchdog terminates it. In the simulator the actor stops responding.",
    'running actor blocked',
    {
      parameters: {
        ...target,
        forMs: { type: 'duration', about: 'Time after which the actor recovers by itself (default: never)', min: 1 },
      },
    },
  ),
  pause: kind("Suspends the actor's message handling and timers.", 'message or timer held', { lasts: true }),
  slow: {
    verb: 'slow down',
    ...kind('Slows the handling of every message.', 'message delayed', {
      lasts: true,
      parameters: {
        ...target,
        perMessageMs: { type: 'duration', about: 'Delay added to each message', required: true, min: 1, max: 60_000 },
      },
    }),
  },
  'out-of-memory': {
    verb: 'exhaust the memory of',
    ...kind(
      'Allocates memory up to the heap limit or 512 MiB, and the actor exits as out of memory. The simulator terminates it with the same exit reason.',
      'running actor out of memory',
    ),
  },
}

/** Returns the commands for the faults that the kernel applies. */
export function actorCommands(
  fault: Exclude<ActorFault, { type: 'kill' | 'restart-storm' }>,
  id: string,
  chosen: readonly string[],
): FaultCommand[] {
  return chosen.map((actor) => ({ actor, spec: { ...withoutTarget(fault), id, layer: 'actor' } as FaultSpec }))
}

function withoutTarget<T extends OnActors>({ actors, pick, ...rest }: T): Omit<T, keyof OnActors> {
  return rest
}
