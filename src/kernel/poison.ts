/**
 * Poison message detection. A message, identified by its type, method and a digest of its params, is parked once it has crashed an actor
 * several times. Later incarnations reject it with code 'PoisonMessage' and record a dead letter, so the actor stays up.
 *
 * A message is blamed if its handler threw or rejected, or if the actor hung, ran out of memory or exited while the handler was running
 * synchronously. It is never blamed for a crash in a timer, a background task or Context.crash().
 *
 * Parking expires, because the cause may have been transient and should need no manual repair. The duration doubles on each further crash.
 * The host keeps the registry, because an actor's memory is lost when it crashes.
 */
import { digestOf } from './codec.js'
import type { Envelope } from './envelope.js'

/** The message that caused a crash. */
export interface Culprit {
  /** Whether it was a request, a one-way message or the opening of a stream. */
  readonly type: 'call' | 'cast' | 'open'
  /** The method that it called. */
  readonly method: string
  /** A hash of type, method and params, as 16 hex digits. */
  readonly digest: string
  /** The sender, as `role/name#incarnation`. */
  readonly from: string
  /** The beginning of its params as JSON. */
  readonly preview: string
}

/** A parked message. */
export interface Parked extends Culprit {
  /** The actor that it crashed. */
  readonly actor: string
  /** The number of crashes it has caused. */
  readonly crashes: number
  /** Wall time of the last crash. */
  readonly at: number
  /** How long it stays parked after `at`, in milliseconds. */
  readonly forMs: number
}

export interface PoisonOptions {
  /** The number of crashes after which a message is parked. 0 disables parking. */
  readonly crashes: number
  /** A message that has not crashed its actor for this long is forgotten. */
  readonly withinMs: number
  /** The initial and the maximum parking duration. */
  readonly parkMs: number
  readonly parkMsMax: number
}

export const poisonDefaults: PoisonOptions = { crashes: 3, withinMs: 60_000, parkMs: 60_000, parkMsMax: 3_600_000 }

/** What a new incarnation needs to know about the crashes of its predecessors. */
export interface PoisonState {
  readonly parked: readonly { readonly digest: string; readonly method: string; readonly forMs: number }[]
  /** Set after a crash with no known culprit. The incarnation then reports each message before handling it (Platform.currentMessage). */
  readonly watch: boolean
}

export interface PoisonRegistry {
  /** Records a crash, with its culprit if known. Returns the message if this crash parks it. */
  crashed(actor: string, culprit: Culprit | undefined): Parked | undefined
  stateOf(actor: string): PoisonState
  parked(): readonly Parked[]
  /** Releases the parked message with this digest, or all of the actor's. Returns the number released. */
  release(actor: string, digest?: string): number
}

interface Suspect {
  readonly culprit: Culprit
  crashes: number
  at: number
  atMonotonic: number
  forMs: number
}

const suspectsMax = 1_000

/** `clock` is the host's clock. */
export function createPoisonRegistry(
  { crashes, withinMs, parkMs, parkMsMax }: PoisonOptions,
  clock: { now(): number; monotonic(): number },
): PoisonRegistry {
  const suspects = new Map<string, Map<string, Suspect>>()
  const unexplained = new Map<string, number>()
  const leftMs = (suspect: Suspect): number => (suspect.forMs === 0 ? 0 : suspect.atMonotonic + suspect.forMs - clock.monotonic())
  const parkedOf = (actor: string): Suspect[] => [...(suspects.get(actor)?.values() ?? [])].filter((suspect) => leftMs(suspect) > 0)
  const describe = (actor: string, { culprit, crashes: count, at, forMs }: Suspect): Parked => ({
    ...culprit,
    actor,
    crashes: count,
    at,
    forMs,
  })

  function pruneSuspects(actor: string): Map<string, Suspect> {
    const ofActor = suspects.get(actor) ?? new Map<string, Suspect>()
    suspects.set(actor, ofActor)
    for (const [digest, suspect] of ofActor)
      if (clock.monotonic() - suspect.atMonotonic > Math.max(withinMs, 2 * suspect.forMs) || ofActor.size > suspectsMax)
        ofActor.delete(digest)
    return ofActor
  }

  return {
    crashed(actor, culprit) {
      if (crashes === 0) return undefined
      if (!culprit) {
        unexplained.set(actor, clock.monotonic())
        return undefined
      }
      const ofActor = pruneSuspects(actor)
      const suspect = ofActor.get(culprit.digest) ?? { culprit, crashes: 0, at: 0, atMonotonic: 0, forMs: 0 }
      ofActor.set(culprit.digest, suspect)
      suspect.crashes++
      suspect.at = clock.now()
      suspect.atMonotonic = clock.monotonic()
      if (suspect.crashes < crashes) return undefined
      suspect.forMs = suspect.forMs === 0 ? parkMs : Math.min(parkMsMax, suspect.forMs * 2)
      return describe(actor, suspect)
    },
    stateOf(actor) {
      const at = unexplained.get(actor)
      return {
        parked: parkedOf(actor).map((suspect) => ({
          digest: suspect.culprit.digest,
          method: suspect.culprit.method,
          forMs: leftMs(suspect),
        })),
        watch: at !== undefined && clock.monotonic() - at <= withinMs,
      }
    },
    parked: () => [...suspects.keys()].flatMap((actor) => parkedOf(actor).map((suspect) => describe(actor, suspect))),
    release(actor, digest) {
      const released = parkedOf(actor).filter(({ culprit }) => digest === undefined || culprit.digest === digest)
      for (const { culprit } of released) suspects.get(actor)?.delete(culprit.digest)
      return released.length
    },
  }
}

export type RequestEnvelope = Envelope & { readonly type: 'call' | 'cast' | 'open' }

/** Whether an envelope starts a handler. Only such messages can be poison. */
export function isRequest(envelope: Envelope): envelope is RequestEnvelope {
  return envelope.type === 'call' || envelope.type === 'cast' || envelope.type === 'open'
}

const previewCharsMax = 500

/** Describes a message as a Culprit. This encodes its params, so call it only for suspect messages. */
export function culpritOf(envelope: RequestEnvelope, from: string): Culprit {
  const { type, method, params } = envelope
  const text = JSON.stringify(params, (_, value) => (value instanceof Uint8Array ? `${value.length} bytes` : value)) ?? ''
  return {
    type,
    method,
    digest: digestOf([type, method, params]),
    from,
    preview: text.length > previewCharsMax ? `${text.slice(0, previewCharsMax)}…` : text,
  }
}
