/** Disk faults. They apply only to store replicas, the only actors that use the Disk port. */
import {
  actorsParameter,
  bothModes,
  type FaultCommand,
  type FaultKind,
  type FaultSafety,
  ofComponents,
  type Pick,
  pickParameter,
  probabilityParameter,
} from '../vocabulary.js'

interface OnReplicas {
  readonly actors: readonly string[]
  readonly pick: Pick
}

export type DiskFault = OnReplicas &
  (
    | { readonly type: 'disk-lost-fsync' }
    | { readonly type: 'disk-torn-write'; readonly probability: number }
    | { readonly type: 'disk-bit-flip'; readonly probability: number }
    | { readonly type: 'disk-misdirected-write'; readonly probability: number }
    | { readonly type: 'disk-full' }
    | {
        readonly type: 'disk-slow'
        readonly delayMs: number
        readonly jitterMs: number
        readonly calls: readonly ('read' | 'write' | 'sync')[]
      }
  )

const target = { actors: { ...actorsParameter, about: 'Store replicas, by name or role' }, pick: pickParameter }
const some = { probability: { ...probabilityParameter, about: 'Probability that an append is affected', default: 1 } }
const kind = (about: string, hit: string, within: FaultSafety, parameters: FaultKind['parameters'] = {}): FaultKind => ({
  ...ofComponents(within),
  layer: 'disk',
  about,
  hit,
  stages: bothModes,
  within,
  lasts: true,
  parameters: { ...target, ...parameters },
})

export const diskFaults: Readonly<Record<DiskFault['type'], FaultKind>> = {
  'disk-lost-fsync': {
    verb: 'ignore the fsyncs of',
    ...kind(
      'Makes fsync ineffective, so synced data is lost when the replica crashes. Replicas that are down, paused or partitioned when it restarts count towards the minority too.',
      'append left unsynced',
      'minority',
    ),
  },
  'disk-torn-write': {
    verb: 'tear a disk write of',
    ...kind(
      'Fails an append after a partial write. The replica crashes and truncates the torn record on restart.',
      'append torn',
      'safe',
      some,
    ),
  },
  'disk-bit-flip': {
    verb: 'flip bits on the disk of',
    ...kind(
      'Flips one bit in an append. On its next start the replica detects this, moves its files aside and rejoins as a new member.',
      'append corrupted',
      'unsafe',
      some,
    ),
  },
  'disk-misdirected-write': {
    verb: 'misdirect the disk writes of',
    ...kind('Sends an append to the wrong file.', 'append misdirected', 'unsafe', some),
  },
  'disk-full': {
    verb: 'fill the disk of',
    ...kind('Fails appends. The replica crashes and cannot write until the fault is healed.', 'append refused', 'safe'),
  },
  'disk-slow': {
    verb: 'slow down the disk of',
    ...kind('Delays disk operations.', 'operation delayed', 'safe', {
      delayMs: { type: 'duration', about: 'Delay added to each operation', required: true, min: 0, max: 60_000 },
      jitterMs: { type: 'duration', about: 'Maximum random extra delay', default: 0, min: 0, max: 60_000 },
      calls: { type: 'choices', about: 'Operations to delay', choices: ['read', 'write', 'sync'], default: ['read', 'write', 'sync'] },
    }),
  },
}

export function diskCommands({ actors, pick, type, ...rest }: DiskFault, id: string, chosen: readonly string[]): FaultCommand[] {
  return chosen.map((actor) => ({ actor, spec: { ...rest, type: type.slice('disk-'.length), id, layer: 'disk' } as FaultCommand['spec'] }))
}
