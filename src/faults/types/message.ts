/**
 * Message faults. Only casts, such as Raft messages, can be dropped, duplicated or reordered. Calls and streams are reliable, so they can
 * only be delayed or blocked.
 */
import { matchesActor } from '../../kernel/faults.js'
import {
  actorsParameter,
  bothModes,
  type FaultCommand,
  type FaultKind,
  ofComponents,
  type Parameter,
  probabilityParameter,
  type TargetActor,
} from '../vocabulary.js'

interface OneWay {
  readonly from: readonly string[]
  readonly to: readonly string[]
}

export type MessageFault =
  | (OneWay & { readonly type: 'delay'; readonly delayMs: number; readonly jitterMs: number; readonly probability: number })
  | (OneWay & { readonly type: 'reorder'; readonly windowMs: number; readonly probability: number })
  | (OneWay & { readonly type: 'drop'; readonly probability: number })
  | (OneWay & { readonly type: 'duplicate'; readonly probability: number })
  | (OneWay & { readonly type: 'clog' })
  | {
      readonly type: 'partition'
      readonly a: readonly string[]
      readonly b: readonly string[]
      readonly direction: 'both' | 'a-to-b' | 'b-to-a'
    }

const way = {
  from: { ...actorsParameter, about: 'Senders, by name or role' },
  to: { ...actorsParameter, about: 'Receivers, by name or role' },
}
const ms = (about: string, more: Partial<Parameter> = {}): Parameter => ({ type: 'duration', about, ...more })
const kind = (about: string, hit: string, parameters: FaultKind['parameters']): FaultKind => ({
  ...ofComponents('safe'),
  layer: 'message',
  about,
  hit,
  stages: bothModes,
  within: 'safe',
  lasts: true,
  parameters,
})

export const messageFaults: Readonly<Record<MessageFault['type'], FaultKind>> = {
  delay: {
    verb: 'delay the messages of',
    ...kind('Delays messages without reordering them.', 'message delayed', {
      ...way,
      delayMs: ms('Delay added to each message', { required: true, min: 0, max: 60_000 }),
      jitterMs: ms('Maximum random extra delay', { default: 0, min: 0, max: 60_000 }),
      probability: probabilityParameter,
    }),
  },
  reorder: {
    verb: 'reorder the messages of',
    ...kind('Reorders one-way messages (casts) by delaying them randomly.', 'cast delayed', {
      ...way,
      windowMs: ms('Maximum delay', { default: 50, min: 1, max: 60_000 }),
      probability: { ...probabilityParameter, default: 0.5 },
    }),
  },
  drop: {
    verb: 'drop the messages of',
    ...kind('Drops one-way messages (casts).', 'cast dropped', { ...way, probability: { ...probabilityParameter, default: 0.5 } }),
  },
  duplicate: {
    verb: 'duplicate the messages of',
    ...kind('Delivers one-way messages (casts) twice.', 'cast duplicated', {
      ...way,
      probability: { ...probabilityParameter, default: 0.5 },
    }),
  },
  clog: {
    verb: 'hold the messages of',
    ...kind('Holds all messages and delivers them in order when the fault is healed.', 'message held', way),
  },
  partition: {
    verb: 'cut off',
    ...kind(
      'Separates two groups of actors. One-way messages are dropped; calls and streams block until the fault is healed.',
      'message dropped or held',
      {
        a: { ...actorsParameter, about: 'First group, by name or role' },
        b: { ...actorsParameter, about: 'Second group, by name or role' },
        direction: { type: 'choice', about: 'Direction to block', choices: ['both', 'a-to-b', 'b-to-a'], default: 'both' },
      },
    ),
  },
}

/** Returns commands for the senders, because message faults are applied on send. */
export function messageCommands(fault: MessageFault, id: string, actors: readonly TargetActor[]): FaultCommand[] {
  const senders = (globs: readonly string[]) => actors.filter((actor) => matchesActor(globs, actor)).map(({ name }) => name)
  const commands = (from: readonly string[], spec: object): FaultCommand[] =>
    senders(from).map((actor) => ({ actor, spec: { id, layer: 'message', ...spec } as FaultCommand['spec'] }))
  if (fault.type === 'partition') {
    const { a, b, direction } = fault
    return [
      ...(direction === 'b-to-a' ? [] : commands(a, { type: 'cut', peers: b })),
      ...(direction === 'a-to-b' ? [] : commands(b, { type: 'cut', peers: a })),
    ]
  }
  const { from, to, ...rest } = fault
  return commands(from, { ...rest, peers: to })
}
