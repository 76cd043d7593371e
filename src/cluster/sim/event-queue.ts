/**
 * The simulator's event queue. Events are ordered by due time, and ties are broken by a seeded random number. With a schedule
 * (schedule/strategy.ts), its strategy chooses among the events that are due at about the same time.
 */
import { Heap } from '../../base/heap.js'
import { type Candidate, candidatesMax, type Schedule } from './schedule/strategy.js'

export interface ScheduledEvent extends Candidate {
  /** Events in the same lane run in order under every schedule. */
  readonly lane: string | undefined
  readonly tie: number
  readonly sequence: number
  /** Undefined after the event is cancelled. */
  run: (() => void) | undefined
}

export interface EventQueue {
  push(event: ScheduledEvent): void
  /** Returns the earliest event, which may be cancelled, or undefined if the queue is empty. */
  peek(): ScheduledEvent | undefined
  /** Removes and returns the next event to run. Returns undefined if no live event is left. */
  take(): ScheduledEvent | undefined
  /** Returns the events that `take` could return, earliest first. A choice among two or more is a scheduling decision. */
  candidates(): readonly Candidate[]
  /** The number of scheduling decisions made so far. */
  decisions(): number
  /** Overrides the strategy's next decision. Pass undefined to cancel the override. */
  force(choice: number | undefined): void
}

/** Creates a queue that follows `schedule`. Without a schedule, events run in order of due time and no decisions are made. */
export function createEventQueue(schedule: Schedule | undefined): EventQueue {
  const heap = new Heap(comesBefore)
  if (schedule) return createScheduled(heap, schedule)
  return {
    push: (event) => heap.push(event),
    peek: () => heap.peek(),
    take: () => heap.pop(),
    candidates() {
      let first = heap.peek()
      for (; first && !first.run; first = heap.peek()) heap.pop()
      return first ? [first] : []
    },
    decisions: () => 0,
    force() {},
  }
}

function comesBefore(a: ScheduledEvent, b: ScheduledEvent): boolean {
  return a.at < b.at || (a.at === b.at && (a.tie < b.tie || (a.tie === b.tie && a.sequence < b.sequence)))
}

function createScheduled(heap: Heap<ScheduledEvent>, { strategy, windowMs }: Schedule): EventQueue {
  /** A sorted buffer of events that precede everything in the heap. Consecutive steps examine mostly the same events. */
  const front: ScheduledEvent[] = []
  let step = 0
  let forced: number | undefined
  const candidates = (): ScheduledEvent[] => {
    const found: ScheduledEvent[] = []
    for (let i = 0; i < candidatesMax; i++) {
      if (i === front.length) {
        const more = heap.pop()
        if (!more) break
        front.push(more)
      }
      const next = front[i] as ScheduledEvent
      if (!next.run) {
        // A cancelled event is not a candidate.
        front.splice(i--, 1)
        continue
      }
      if (found[0] && next.at > found[0].at + windowMs) break
      if (next.lane === undefined || !found.some(({ lane }) => lane === next.lane)) found.push(next)
    }
    return found
  }
  const choose = (found: readonly ScheduledEvent[]): number => {
    const choice = strategy.choose(found, step++)
    const own = forced
    forced = undefined
    return own ?? choice
  }
  return {
    push(event) {
      let at = front.length
      while (at > 0 && comesBefore(event, front[at - 1] as ScheduledEvent)) at--
      if (at === front.length) heap.push(event)
      else front.splice(at, 0, event)
    },
    peek: () => front[0] ?? heap.peek(),
    take() {
      const found = candidates()
      const chosen = found.length > 1 ? found[choose(found)] : found[0]
      if (chosen) front.splice(front.indexOf(chosen), 1)
      return chosen
    },
    candidates,
    decisions: () => step,
    force(choice) {
      forced = choice
    },
  }
}
