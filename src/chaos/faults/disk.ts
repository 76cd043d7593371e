/** Faults of store replicas' disks. Nobody else of the cast keeps anything on a disk of the Disk port's. */
import {
  actorsParameter,
  both,
  type FaultKind,
  type Order,
  type Pick,
  pickParameter,
  probabilityParameter,
  type Within,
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
const kind = (about: string, within: Within, parameters: FaultKind['parameters'] = {}): FaultKind => ({
  layer: 'disk',
  about,
  stages: both,
  within,
  lasts: true,
  parameters: { ...target, ...parameters },
})

export const diskFaults: Readonly<Record<DiskFault['type'], FaultKind>> = {
  'disk-lost-fsync': kind('Makes fsync ineffective, so synced data is lost when the replica crashes.', 'minority'),
  'disk-torn-write': kind(
    'Fails an append after a partial write. The replica crashes and truncates the torn record on restart.',
    'safe',
    some,
  ),
  'disk-bit-flip': kind(
    'Flips one bit in an append. On its next start the replica detects this, moves its files aside and rejoins as a new member.',
    'unsafe',
    some,
  ),
  'disk-misdirected-write': kind('Sends an append to the wrong file.', 'unsafe', some),
  'disk-full': kind('Fails appends. The replica crashes and cannot write until the fault is healed.', 'safe'),
  'disk-slow': kind('Delays disk operations.', 'safe', {
    delayMs: { type: 'duration', about: 'Delay added to each operation', required: true, min: 0, max: 60_000 },
    jitterMs: { type: 'duration', about: 'Maximum random extra delay', default: 0, min: 0, max: 60_000 },
    calls: { type: 'choices', about: 'Operations to delay', choices: ['read', 'write', 'sync'], default: ['read', 'write', 'sync'] },
  }),
}

export function diskOrders({ actors, pick, type, ...rest }: DiskFault, id: string, chosen: readonly string[]): Order[] {
  return chosen.map((actor) => ({ actor, spec: { ...rest, type: type.slice('disk-'.length), id, layer: 'disk' } as Order['spec'] }))
}
