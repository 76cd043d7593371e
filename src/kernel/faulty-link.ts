/**
 * A Link that drops, duplicates, delays, reorders or holds outgoing frames, according to the active faults. It handles whole frames and
 * keeps the protocol's guarantees: only casts, which promise no delivery, are dropped, duplicated or reordered. Calls, responses and
 * streams are delayed or held in order, like TCP on a bad network.
 *
 * Invariants:
 * 1. Frames other than casts are delivered in the order in which they were sent.
 * 2. A held frame is delivered once every fault that holds it is healed.
 * 3. Nothing is sent on a closed link. A cast that was still delayed or held goes to `late`, and so can reach the peer's next incarnation.
 */

import type { Clock, Timer } from '../base/clock.js'
import type { Random } from '../base/random.js'
import { decodeEnvelope, encodeEnvelope } from './codec.js'
import { type FaultOf, type Faults, matchesActor } from './faults.js'
import type { Link } from './link.js'

/** Once a link holds this many frames, it drops casts. Calls and streams are already bounded by deadlines and credit. */
const heldFramesMax = 10_000

interface HeldFrame {
  readonly frame: Uint8Array<ArrayBuffer>
  dueAt: number
  readonly heldBy: Set<string>
  readonly isCast: boolean
}

/** Casts that outlived their first link. They have had their delay, so on the next link only a partition affects them. */
const lateFrames = new WeakSet<Uint8Array>()

export interface FaultyLinkOptions {
  readonly faults: Faults
  readonly clock: Clock
  readonly random: Random
  /** Sends a cast on a new link to the peer. `signal` aborts when the sender stops. Without this, such a cast is lost. */
  readonly late?: { send(frame: Uint8Array<ArrayBuffer>): void; readonly signal: AbortSignal }
  /** While the link holds frames, this set has a function that ends their delays. */
  readonly delaying?: Set<() => void>
}

/** The combined effect of the active faults on one frame. */
interface FrameEffects {
  lost: boolean
  copies: number
  delayMs: number
  /** The reordering window of a cast, or 0 if the frame keeps its place. */
  reorderWindowMs: number
  readonly heldBy: Set<string>
}

/** Wraps `link` so that outgoing frames are subject to the 'message' faults that match its peer. */
export function createFaultyLink(link: Link, { faults, clock, random, late, delaying }: FaultyLinkOptions): Link {
  let queue: HeldFrame[] = []
  let timer: Timer | undefined
  let closed = false
  const watching = faults.onChange(() => release())
  const dispose = (): void => {
    watching.cancel()
    timer?.cancel()
    late?.signal.removeEventListener('abort', dispose)
    delaying?.delete(skipDelays)
    queue = []
  }
  const end = (): void => {
    if (closed) return
    closed = true
    queue = late && !late.signal.aborted ? queue.filter(({ isCast }) => isCast) : []
    if (queue.length === 0) return dispose()
    late?.signal.addEventListener('abort', dispose)
    // Not at once, because the session is still closing.
    timer?.cancel()
    timer = clock.after(0, release)
  }

  function deliver(frame: Uint8Array<ArrayBuffer>): void {
    if (!closed) return link.send(frame)
    lateFrames.add(frame)
    late?.send(frame)
  }

  function skipDelays(): void {
    for (const held of queue) held.dueAt = Number.NEGATIVE_INFINITY
    release()
  }

  function release(): void {
    timer?.cancel()
    timer = undefined
    if (queue.length === 0) return
    const active = new Set(faults.of('message').map(({ id }) => id))
    for (const held of queue) for (const id of held.heldBy) if (!active.has(id)) held.heldBy.delete(id)
    const now = clock.monotonic()
    let head = queue[0]
    while (head && head.heldBy.size === 0 && head.dueAt <= now) {
      queue.shift()
      deliver(head.frame)
      head = queue[0]
    }
    if (head && head.heldBy.size === 0) timer = clock.after(head.dueAt - now, release)
    if (head) delaying?.add(skipDelays)
    else delaying?.delete(skipDelays)
    if (!head && closed) dispose()
  }

  function sendWithFaults(frame: Uint8Array<ArrayBuffer>, active: readonly FaultOf<'message'>[]): void {
    const isCast = decodeEnvelope(frame).type === 'cast'
    const effects: FrameEffects = { lost: false, copies: 1, delayMs: 0, reorderWindowMs: 0, heldBy: new Set() }
    for (const fault of active) applyFault(fault, effects, { isCast, random, hit: (id) => faults.hit(id) })
    if (effects.lost || (isCast && queue.length >= heldFramesMax)) return
    for (let copy = 1; copy <= effects.copies; copy++) {
      const bytes = copy < effects.copies ? frame.slice() : frame
      if (effects.reorderWindowMs > 0 && effects.heldBy.size === 0)
        clock.after(effects.delayMs + random.float() * effects.reorderWindowMs, () => deliver(bytes))
      else if (queue.length === 0 && effects.heldBy.size === 0 && effects.delayMs === 0) link.send(bytes)
      else queue.push({ frame: bytes, dueAt: clock.monotonic() + effects.delayMs, heldBy: new Set(effects.heldBy), isCast })
    }
    release()
  }

  return {
    peer: link.peer,
    pass:
      link.pass &&
      ((envelope) => {
        if (closed) return
        const active = faults.of('message').filter(({ peers }) => matchesActor(peers, link.peer))
        if (active.length === 0 && queue.length === 0) link.pass?.(envelope)
        else sendWithFaults(encodeEnvelope(envelope), active)
      }),
    send(frame) {
      if (closed) return
      const all = faults.of('message')
      if (all.length === 0 && queue.length === 0) return link.send(frame)
      sendWithFaults(
        frame,
        all.filter(({ peers, type }) => matchesActor(peers, link.peer) && (type === 'cut' || type === 'clog' || !lateFrames.has(frame))),
      )
    },
    listen: (onFrame, onClose) =>
      link.listen(onFrame, () => {
        end()
        onClose()
      }),
    close() {
      end()
      link.close()
    },
  }
}

function applyFault(
  fault: FaultOf<'message'>,
  effects: FrameEffects,
  { isCast, random, hit }: { readonly isCast: boolean; readonly random: Random; readonly hit: (id: string) => void },
): void {
  switch (fault.type) {
    case 'clog':
      effects.heldBy.add(fault.id)
      return hit(fault.id)
    case 'cut':
      if (isCast) effects.lost = true
      else effects.heldBy.add(fault.id)
      return hit(fault.id)
    case 'delay':
      if (fault.delayMs + fault.jitterMs === 0 || !random.chance(fault.probability)) return
      effects.delayMs += fault.delayMs + random.float() * fault.jitterMs
      return hit(fault.id)
    default:
      if (!isCast || !random.chance(fault.probability)) return
      if (fault.type === 'drop') effects.lost = true
      else if (fault.type === 'duplicate') effects.copies = 2
      else effects.reorderWindowMs = Math.max(effects.reorderWindowMs, fault.windowMs)
      return hit(fault.id)
  }
}
