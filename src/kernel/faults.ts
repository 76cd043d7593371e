/**
 * Fault specs, and the set of faults active on one actor. The kernel implements the layers 'actor', 'message' (faulty-link.ts) and 'clock'
 * (faulty-clock.ts). Components implement the others: the API server reads 'api', a replica's disk 'disk' and the kubelet 'pod'. Without
 * faults, the only cost is a check for an empty list. src/faults turns a chaos plan into these specs.
 */
import { matchesGlob } from '../base/glob.js'
import type { Address } from './address.js'

export type FaultLayer = 'actor' | 'message' | 'api' | 'disk' | 'clock' | 'pod'

/** A fault of the actor itself. */
export type ActorFault =
  /** No message is handled and no timer fires. I/O in progress still completes. */
  | { readonly layer: 'actor'; readonly type: 'pause' }
  /** Adds a delay to the handling of every message. */
  | { readonly layer: 'actor'; readonly type: 'slow'; readonly perMessageMs: number }
  /** Blocks the event loop for `forMs`, or until the actor is killed. */
  | { readonly layer: 'actor'; readonly type: 'hang'; readonly forMs?: number }
  /** Allocates memory up to the heap limit or 512 MiB, and exits as out of memory. */
  | { readonly layer: 'actor'; readonly type: 'out-of-memory' }

/** A fault of the messages that the actor sends. `peers` holds globs that match the recipients' names or roles. */
export type MessageFault = { readonly layer: 'message'; readonly peers: readonly string[] } & (
  | { readonly type: 'delay'; readonly delayMs: number; readonly jitterMs: number; readonly probability: number }
  /** Casts only: delays each by up to `windowMs`, so that later messages may overtake it. */
  | { readonly type: 'reorder'; readonly windowMs: number; readonly probability: number }
  /** Casts only. */
  | { readonly type: 'drop'; readonly probability: number }
  /** Casts only. */
  | { readonly type: 'duplicate'; readonly probability: number }
  /** Drops casts and holds all other messages until healed, like TCP on a partitioned network. */
  | { readonly type: 'cut' }
  /** Holds all messages until healed. */
  | { readonly type: 'clog' }
)

/** A fault of the actor's clock. */
type ClockFault =
  /** Shifts wall time. */
  | { readonly layer: 'clock'; readonly type: 'skew'; readonly offsetMs: number }
  /** Moves wall time and monotonic time forward at once, as when a machine resumes from sleep. */
  | { readonly layer: 'clock'; readonly type: 'jump'; readonly byMs: number }
  /** Multiplies the speed of wall time, monotonic time and timers by `rate`. */
  | { readonly layer: 'clock'; readonly type: 'drift'; readonly rate: number }

/** A fault that a component or its port implements. The component's protocol defines the types and parameters. */
interface PortFault {
  readonly layer: 'api' | 'disk'
  readonly type: string
}

/** On a kubelet: the containers of this pod cannot run. */
interface PodFailure {
  readonly layer: 'pod'
  readonly type: 'failure'
  readonly uid: string
}

export type FaultSpec = { readonly id: string } & (ActorFault | MessageFault | ClockFault | PortFault | PodFailure)
/** The specs of one layer. */
export type FaultOf<L extends FaultLayer> = Extract<FaultSpec, { readonly layer: L }>

/** A component's view of the active faults. */
export interface Faults {
  /** Returns the active faults of a layer, oldest first. */
  of<L extends FaultLayer>(layer: L): readonly FaultOf<L>[]
  /** Whether any fault is active. */
  any(): boolean
  /** Calls `listener` after each change. */
  onChange(listener: () => void): { cancel(): void }
  /** Counts a hit: one occasion on which the fault took effect. */
  hit(id: string): void
}

export interface FaultSet extends Faults {
  /** Activates a fault, replacing any with the same id. */
  apply(spec: FaultSpec): void
  /** Removes a fault, if it is active, and returns its hit count. */
  heal(id: string): number
  hits(id: string): number
}

const none: readonly never[] = []

/** `onHit` is called on each fault's 1st, 2nd, 4th, 8th, ... hit, and on every hit of an 'observe' fault. */
export function createFaultSet(onHit: (id: string, count: number) => void = () => {}): FaultSet {
  const specs = new Map<string, FaultSpec>()
  const hits = new Map<string, number>()
  const listeners = new Set<() => void>()
  let byLayer: Partial<Record<FaultLayer, readonly FaultSpec[]>> = {}
  const changed = (): void => {
    byLayer = {}
    for (const spec of specs.values()) byLayer[spec.layer] = [...(byLayer[spec.layer] ?? []), spec]
    for (const listener of [...listeners]) listener()
  }
  return {
    of: <L extends FaultLayer>(layer: L) => (byLayer[layer] ?? none) as readonly FaultOf<L>[],
    any: () => specs.size > 0,
    onChange(listener) {
      listeners.add(listener)
      return { cancel: () => void listeners.delete(listener) }
    },
    hit(id) {
      const count = (hits.get(id) ?? 0) + 1
      hits.set(id, count)
      if ((count & (count - 1)) === 0 || specs.get(id)?.type === 'observe') onHit(id, count)
    },
    hits: (id) => hits.get(id) ?? 0,
    apply(spec) {
      specs.set(spec.id, spec)
      changed()
    },
    heal(id) {
      const count = hits.get(id) ?? 0
      hits.delete(id)
      if (specs.delete(id)) changed()
      return count
    },
  }
}

/** Whether any of the globs matches the actor's name or role. */
export function matchesActor(globs: readonly string[], { name, role }: Pick<Address, 'name' | 'role'>): boolean {
  return globs.some((glob) => matchesGlob(glob, name) || matchesGlob(glob, role))
}

/** The role of an actor that only collects evidence. Its messages are exempt from faults, so they never count as a fault's effect. */
export const recorderRole = 'troupe-recorder'
